package dev.pagetwin.checker.linux.triage;

import static dev.pagetwin.checker.linux.triage.JudgeTest.finding;
import static dev.pagetwin.checker.linux.triage.JudgeTest.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.RetimedReplay;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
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
        RetimedReplay replay = RetimedReplay.of(runner(bug + "; " + difference), recorded);
        assertThat(replay.failures().get(0).failure()).matches(recorded.failure()::sameAs);
        assertThat(replay.failures().get(0).program().equals(PROGRAM)).isEqualTo(sameProgram);
        assertThat(replay.variantsTried() == 0).isEqualTo(sameProgram);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            shift 1            | ''
            stall g on store   | stall in g
            leak pins on store | leaked pins
            lost-data on madvise.pageout race=1, read; shift 2 | lost data
            lost-data on madvise.pageout race=1, read; leak pins on store; shift 2 | leaked pins, lost data
            """)
    void anyOtherFailureCounts(String kernel, String titles) {
        assertThat(titles(kernel, finding("panic f on madvise.pageout race=1", PROGRAM)))
                .isEqualTo(titles);
    }

    @Test
    void aFailureOfAnEarlierProgramCounts() {
        Finding recorded = finding("panic f on mmap", Program.parse("setup; mmap"));
        assertThat(titles("lost-data on read", new Finding(List.of(PROGRAM), recorded.program(), recorded.failure())))
                .isEqualTo("lost data");
    }

    private static String titles(String kernel, Finding recorded) {
        return RetimedReplay.of(runner(kernel), recorded).failures().stream()
                .map(finding -> finding.failure().title())
                .collect(Collectors.joining(", "));
    }
}
