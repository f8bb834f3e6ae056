package dev.pagetwin.checker.kernel.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.vm.Traces;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The programs are only inspected, never run. */
class SchedulesTest {
    private final Schedules schedules = new Schedules(new Dice(1));

    private static Outcome profile(String text) {
        return new Outcome(Program.parse(text), Traces.ran(1, 2, 3), 3, List.of(), null);
    }

    @Test
    void mostRacesStartWhereALockIsDropped() {
        Outcome profile = profile("setup; mmap; store; load");
        List<Call> stores = Stream.generate(
                        () -> schedules.withRaces(profile, 1).calls().get(1))
                .limit(100)
                .toList();
        assertThat(stores).allMatch(store -> store.get(Arg.RACE) == 1);
        assertThat(stores)
                .filteredOn(store -> Math.abs(store.get(Arg.DELAY) - 5000) <= 300)
                .hasSizeBetween(70, 95);
    }

    @Test
    void onlyAnUncheckedProgramHasRacesThatTheOracleCannotOrder() {
        String calls = "; mmap; store granules=9; read";
        assertThat(schedules.withRaces(profile("setup" + calls), 1).uses(Arg.RACE))
                .isFalse();
        assertThat(schedules
                        .withRaces(profile("setup unchecked=yes" + calls), 1)
                        .uses(Arg.RACE))
                .isTrue();
    }

    @Test
    void allocationsFailOnlyIfTheKernelCanInjectThat() {
        Outcome profile = profile("setup; mmap; store; load");
        assertThat(Stream.generate(() -> schedules.withFailures(profile, 0, true))
                        .limit(20))
                .anyMatch(program -> program.uses(Arg.FAIL_NTH));
        assertThat(Stream.generate(() -> schedules.withFailures(profile, 0, false))
                        .limit(20))
                .noneMatch(program -> program.uses(Arg.FAIL_NTH));
    }
}
