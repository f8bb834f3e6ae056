package dev.pagetwin.checker.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.model.verdict.RunEvidence.Agreed;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Explored;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import dev.pagetwin.checker.model.verdict.SearchEvidence.RandomRuns;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Reviewed;
import java.util.List;
import org.junit.jupiter.api.Test;

class ModelVerdictsTest {
    private record Example(String result, ModelEvidence evidence) {}

    private static final List<Example> EXAMPLES = List.of(
            new Example("FAIL", new Diverged("a", "b")),
            new Example("known", new KnownFailure("a", "b")),
            new Example("FAIL", new Agreed("a", "line 1", List.of("line 2"), List.of())),
            new Example("INCONCLUSIVE", new Agreed("a", null, List.of("line 2"), List.of())),
            new Example("PASS", new Agreed("a")),
            new Example("SKIP", new Inapplicable("a", "b")),
            new Example("INCONCLUSIVE", new UnusableFile("a", "b")),
            new Example("REPRODUCED", new RecordedFailure("a", true, "b")),
            new Example("FAIL", new RecordedFailure("a", false, "b")),
            new Example("PASS", new Shrunk("a", true, "b")),
            new Example("INCONCLUSIVE", new Shrunk("a", false, "b")),
            new Example("PASS", new RandomRuns("a", 1)),
            new Example("SKIP", new RandomRuns("a", 0)),
            new Example("PASS", new Explored("a", 1, List.of())),
            new Example("INCONCLUSIVE", new Explored("a", 1, List.of("b"))),
            new Example("FAIL", new CoreSearch("a", "b", List.of("c"), false)),
            new Example("PASS", new CoreSearch("a", "b", List.of(), true)),
            new Example("INCONCLUSIVE", new CoreSearch("a", "b", List.of(), false)),
            new Example("PASS", new Gaps("a", List.of())),
            new Example("INCONCLUSIVE", new Gaps("a", "b")),
            new Example("REPRODUCED", new Hunted("a", true, "b")),
            new Example("INCONCLUSIVE", new Hunted("a", false, "b")),
            new Example("FAIL", new Reviewed(/* foundBug= */ true, /* complete= */ true)),
            new Example("PASS", new Reviewed(/* foundBug= */ false, /* complete= */ true)),
            new Example("INCONCLUSIVE", new Reviewed(/* foundBug= */ false, /* complete= */ false)));

    @Test
    void eachExampleGetsItsVerdict() {
        assertThat(EXAMPLES).allSatisfy(example -> {
            TestResult result = ModelVerdicts.judge(example.evidence);
            assertThat(VerdictTables.word(result.verdict(), result.excuse())).isEqualTo(example.result);
        });
    }

    @Test
    void eachRowDecidesAnExample() {
        assertThat(EXAMPLES.stream().map(example -> VerdictRow.matching(ModelVerdicts.ROWS, example.evidence)))
                .containsAll(ModelVerdicts.ROWS);
    }

    @Test
    void eachKindOfEvidenceEndsWithAnUnconditionalRow() {
        VerdictTables.assertComplete(ModelVerdicts.ROWS, ModelEvidence.class);
    }

    @Test
    void theManualHasTheSameRows() {
        VerdictTables.assertInManual("checker/docs/verdicts.md", ModelVerdicts.ROWS);
    }
}
