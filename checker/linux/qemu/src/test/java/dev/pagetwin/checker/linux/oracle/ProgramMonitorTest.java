package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgramMonitorTest {
    private static Execution run(String kernel, long budget) {
        return ProgramMonitor.run(new Runner(FakeKernel.parse(kernel)), 0, /* leaks= */ true, budget, _ -> true);
    }

    @Test
    void joinsTheSlices() {
        Execution run = run("", 5000);
        assertThat(run.output()).isEqualTo("ok 1\nok 2\n");
        assertThat(run.waitStatus()).isZero();
        assertThat(run.failures()).isEmpty();
        assertThat(run.descriptionOfChecks()).endsWith("leak check over 1 run");
    }

    @Test
    void passesOnTheOutputOfTheFirstRunUpToAFailure() {
        assertThat(printedBy("leak 4 committed memory on mmap")).containsExactly("", "ok 1\n", "ok 2\n", "");
        assertThat(String.join("", printedBy("fold-in-place 2 on munmap"))).isEqualTo("ok 1\n");
    }

    private static List<String> printedBy(String kernel) {
        List<String> slices = new ArrayList<>();
        ProgramMonitor.run(
                new Runner(FakeKernel.parse(kernel)),
                0,
                /* leaks= */ true,
                5000,
                new ProgramMonitor.Watcher() {
                    @Override
                    public boolean shouldContinue(long instructions) {
                        return true;
                    }

                    @Override
                    public void onOutput(String text) {
                        slices.add(text);
                    }
                });
        return slices;
    }

    @Test
    void stopsAtItsBudgetOrOnRequest() {
        assertThat(run("", 500).exceededLimit()).isEqualTo("500 instructions");
        assertThatThrownBy(() -> ProgramMonitor.run(
                        new Runner(FakeKernel.CORRECT), 0, /* leaks= */ true, 5000, done -> done == 0))
                .hasMessage("interrupted");
    }

    @ParameterizedTest
    @CsvSource({
        "warning early on mmap, WARNING in early",
        "warning late on munmap, WARNING in late",
        "warning-in-read show on mmap, WARNING in show",
        "leak 4 committed memory on mmap; leftover 8 committed memory on mmap, leaked committed memory",
        "leak 4 committed memory on mmap, leaked committed memory"
    })
    void findsWhatTheProgramCannotSee(String kernel, String title) {
        assertThat(run(kernel, 5000).failures()).extracting(Failure::title).containsExactly(title);
    }

    @Test
    void judgesByTheLevelOfTheGuestCpu() {
        assertThat(run("fold-in-place 2 on mmap", 5000).failures())
                .extracting(Failure::text)
                .singleElement()
                .asString()
                .contains("BreakBeforeMake", "BBM level 2");
        Execution relaxed = run("fold-in-place 3 on mmap", 5000);
        assertThat(relaxed.failures()).isEmpty();
        assertThat(relaxed.descriptionOfChecks()).contains("BBM level 3");
    }

    @Test
    void goesOnAfterARuleThatAsksForReview() {
        Execution run = run("unflushed-upgrade on mmap", 5000);
        assertThat(run.waitStatus()).isZero();
        assertThat(run.failures()).isEmpty();
        assertThat(run.rulesForReview()).containsExactly("BlockFlushedBeforeSet");
    }
}
