package dev.pagetwin.checker.kernel.triage;

import static dev.pagetwin.checker.kernel.triage.JudgeTest.finding;
import static dev.pagetwin.checker.kernel.triage.JudgeTest.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.spec.syscall.Program;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A counterexample is replayed on another build. */
class TimingTest {
    private static final Program PROGRAM = Program.parse(
            "setup; mmap; store data=1; madvise.pageout race=1 delay=5100; madvise.cold; read; munmap fail-nth=2");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lost-data on madvise.pageout race=1, read | ''                         | true
            lost-data on madvise.pageout race=1, read | shift 4                    | false
            panic f on munmap fail-nth=2              | shift 3                    | false
            panic f on munmap fail-nth=2              | shift 3; leak pins on mmap | false
            leak pages on munmap fail-nth=2           | shift -1                   | false
            leak pins on munmap                       | leak pages on mmap         | true
            """)
    void findsTheFailureAgain(String bug, String difference, boolean sameProgram) {
        Finding recorded = finding(bug, PROGRAM);
        Outcome outcome = Timing.replay(runner(bug + "; " + difference), recorded);
        assertThat(outcome.failures()).singleElement().matches(recorded.failure()::sameAs);
        assertThat(outcome.program().equals(PROGRAM)).isEqualTo(sameProgram);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            shift 1            | ''
            stall g on store   | stall in g
            leak pins on store | leaked pins
            """)
    void otherwiseReportsTheProgramAsItIs(String kernel, String title) {
        Outcome outcome = Timing.replay(runner(kernel), finding("panic f on madvise.pageout race=1", PROGRAM));
        assertThat(outcome.program()).isEqualTo(PROGRAM);
        assertThat(outcome.failure() == null ? "" : outcome.failure().title()).isEqualTo(title);
    }
}
