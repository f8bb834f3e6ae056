package dev.pagetwin.checker.linux.search.strategy.random;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.PromiseTest;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartStatesTest;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The programs are only inspected, never run. */
@Tag("slow")
class ProgramGeneratorTest {
    private static final Capabilities KERNEL = new Capabilities("test", 4096, Map.of(), /* countsSlabs= */ true);

    private static Stream<Program> programs(Capabilities kernel, long seed, int count) {
        Dice dice = new Dice(seed);
        ValidStartStates valid = new ValidStartStates(kernel);
        return Stream.generate(() -> valid.nearestWith(dice.of(StartStatesTest.COVERING), List.of()))
                // The specification is slow on large folios.
                .filter(start -> start.is("folio!=pmd,two-blocks") || dice.oneIn(3))
                .limit(count)
                .map(start -> AddressSpace.of(kernel, new State(start)).program())
                .map(start -> ProgramGenerator.continueRandomly(start, 60, List.of(), kernel, dice));
    }

    @Test
    void everyProgramIsDefinedAndParsesBack() {
        programs(KERNEL, 1, 100).forEach(program -> {
            assertThat(program.calls()).isNotEmpty();
            assertThat(program.withoutUndefinedCalls()).isEqualTo(program);
            assertThat(Program.parse(program.toString())).isEqualTo(program);
        });
    }

    @Test
    void everyTypeOfCallThatIsNotRareIsReached() {
        Set<CallType> missing = EnumSet.complementOf(EnumSet.of(CallType.SETUP, CallType.SLEEP, CallType.OBSERVE));
        missing.removeAll(PromiseTest.ONLY_IN_PROMISES);
        // SlowPaths makes it.
        missing.remove(CallType.HIBERNATE);
        missing.removeIf(type -> CallTable.row(type).has(CallRow.Flag.RARE));
        programs(KERNEL, 2, 5000)
                .takeWhile(_ -> !missing.isEmpty())
                .forEach(program -> program.calls().forEach(call -> missing.remove(call.type())));
        assertThat(missing).isEmpty();
    }

    @Test
    void theSeedDecidesThePrograms() {
        assertThat(programs(KERNEL, 3, 5).toList())
                .isEqualTo(programs(KERNEL, 3, 5).toList())
                .isNotEqualTo(programs(KERNEL, 4, 5).toList());
    }

    @ParameterizedTest
    @MethodSource("dev.pagetwin.checker.linux.guest.calls.CallTable#features")
    void aMissingFeatureIsNotUsed(Feature feature) {
        Capabilities kernel = FakeSearch.without(KERNEL, feature, "turned off");
        assertThat(programs(kernel, 5, 8).map(kernel::missingFeatureFor)).containsOnlyNulls();
    }
}
