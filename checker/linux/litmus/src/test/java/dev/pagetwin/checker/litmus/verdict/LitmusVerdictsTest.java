package dev.pagetwin.checker.litmus.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.UnmetClaim;
import dev.pagetwin.checker.litmus.UnmetClaim.Cause;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.verdict.ModelEvidence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Agreed;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.KnownFailure;
import dev.pagetwin.checker.model.verdict.VerdictTables;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LitmusVerdictsTest {
    private static final String BEYOND = "beyond the model";
    private static final Litmus TEST = Litmus.parse("a.litmus", "mmap\nr: load\nrequire r:data=0\nassume r:data=0\n");
    private static final OutcomeTable<?> TABLE = DesignColumn.run(
                    TEST, Designs.reference(), Compare.STATE, Progress.NONE, Stop.NEVER)
            .table();

    private record Example(String result, LitmusEvidence evidence) {}

    private static final List<Example> EXAMPLES = List.of(
            new Example("SKIP", requirement(Cause.CASES_SKIPPED)),
            new Example("SKIP", assumption(Cause.FACT_LACKING)),
            new Example(BEYOND, assumption(Cause.FACT_UNKNOWN)),
            new Example(BEYOND, requirement(Cause.RUNS_MISSING)),
            new Example("INCONCLUSIVE", assumption(Cause.BROKEN)),
            new Example("INCONCLUSIVE", requirement(Cause.BROKEN_ON_BASE_TOO)),
            new Example(BEYOND, requirement(Cause.WITNESS_LEFT_OUT)),
            new Example(BEYOND, requirement(Cause.BROKEN_IN_GAP)),
            new Example("FAIL", requirement(Cause.BROKEN)),
            new Example("FAIL", outcomes(ModelLimits.NONE, assumption(Cause.BROKEN), requirement(Cause.BROKEN))),
            new Example(
                    "INCONCLUSIVE",
                    outcomes(ModelLimits.NONE, requirement(Cause.FACT_UNKNOWN), assumption(Cause.BROKEN))),
            new Example("INCONCLUSIVE", new Outcomes(TABLE, List.of(), 1, /* interrupted= */ true, ModelLimits.NONE)),
            new Example(BEYOND, outcomes(ModelLimits.NONE, requirement(Cause.FACT_UNKNOWN))),
            new Example(BEYOND, outcomes(new ModelLimits("some runs", List.of("data"), List.of()))),
            new Example(
                    "SKIP",
                    outcomes(new ModelLimits(null, List.of("data"), List.of()), requirement(Cause.FACT_LACKING))),
            new Example("PASS", outcomes(new ModelLimits(null, List.of("tlbi"), List.of()))),
            new Example("PASS", outcomes(ModelLimits.NONE, requirement(Cause.CASES_SKIPPED))),
            new Example("SKIP", joint(new Inapplicable("a", "b"))),
            new Example("FAIL", joint(new Diverged("a", "b"))),
            new Example("INCONCLUSIVE", joint(assumption(Cause.BROKEN))),
            new Example(BEYOND, joint(requirement(Cause.FACT_UNKNOWN))),
            new Example("PASS", joint(new KnownFailure("a", "b"))));

    private static OpenClaim requirement(Cause cause) {
        return new OpenClaim(new UnmetClaim(TEST, TEST.claims().get(0), cause, "b", null));
    }

    private static OpenClaim assumption(Cause cause) {
        return new OpenClaim(new UnmetClaim(TEST, TEST.claims().get(1), cause, "b", null));
    }

    private static Outcomes outcomes(ModelLimits limits, OpenClaim... claims) {
        return new Outcomes(
                TABLE, Stream.of(claims).map(LitmusVerdicts::judge).toList(), 1, /* interrupted= */ false, limits);
    }

    private static JointOutcomes joint(ModelEvidence column) {
        return joint(ModelVerdicts.judge(column));
    }

    private static JointOutcomes joint(LitmusEvidence column) {
        return joint(LitmusVerdicts.judge(column));
    }

    private static JointOutcomes joint(TestResult column) {
        JointTable table = new JointTable();
        table.add("mte", TABLE);
        return new JointOutcomes(table, List.of(new ColumnResult("mte", column)));
    }

    @Test
    void eachExampleGetsItsVerdict() {
        assertThat(EXAMPLES).allSatisfy(example -> {
            TestResult result = LitmusVerdicts.judge(example.evidence);
            assertThat(VerdictTables.word(result.verdict(), result.excuse())).isEqualTo(example.result);
        });
    }

    @Test
    void aJointTableNamesTheColumnsThatFailOrAreSkipped() {
        List<ColumnResult> columns = List.of(
                new ColumnResult("adi", ModelVerdicts.judge(new Diverged("a.litmus", "b"))),
                new ColumnResult("mte", ModelVerdicts.judge(new Inapplicable("a.litmus", "b"))),
                new ColumnResult("7.3", ModelVerdicts.judge(new Diverged("a.litmus", "c"))));

        TestResult joint =
                LitmusVerdicts.judge(new JointOutcomes(joint(new Agreed("a")).table(), columns));

        assertThat(joint.text()).startsWith("FAIL").endsWith("it fails on adi, 7.3; it is skipped on mte");
        assertThat(joint.signature()).isEqualTo(columns.get(0).result().signature());
    }

    @Test
    void eachRowDecidesAnExample() {
        assertThat(EXAMPLES.stream().map(example -> VerdictRow.matching(LitmusVerdicts.ROWS, example.evidence)))
                .containsAll(LitmusVerdicts.ROWS);
    }

    @Test
    void eachKindOfEvidenceEndsWithAnUnconditionalRow() {
        VerdictTables.assertComplete(LitmusVerdicts.ROWS, LitmusEvidence.class);
    }

    @Test
    void theManualHasTheSameRows() {
        VerdictTables.assertInManual("checker/linux/docs/verdicts.md", LitmusVerdicts.ROWS);
    }
}
