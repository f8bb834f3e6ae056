package dev.pagetwin.checker.common.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.util.List;
import org.junit.jupiter.api.Test;

class RunReportTest {
    @Test
    void theReasonForAnInconclusiveRunComesBeforeWhatWasTested() {
        TestResult test =
                TestResult.of("search", Verdict.INCONCLUSIVE, "cut short").withDetail("the reason");
        RunResult result = new RunResult(List.of(test), List.of("what was tested"));

        assertThat(new RunReport("check", result).shortText(Colours.PLAIN))
                .containsSubsequence("search:", "the reason", "what was tested");
    }
}
