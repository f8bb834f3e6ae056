package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.coverage.ThresholdReach;
import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CheckReportTest {
    private static final ReplaySummary HELD =
            new ReplaySummary(1, 1, List.of(), Map.of("a-bug", true), /* ranOnChosenDesign= */ false, Map.of());

    private static CheckReport report(Coverage coverage, ReplaySummary replayed) {
        return report(coverage, replayed, OptimisedCodeReport.NONE);
    }

    private static CheckReport report(Coverage coverage, ReplaySummary replayed, OptimisedCodeReport optimised) {
        List<PresetRow> rows = List.of(new PresetRow("tiny-swap", 1, 37, 1_000_000));
        return new CheckReport(
                "mte",
                0,
                "37 steps",
                /* budgetNeeded= */ null,
                replayed,
                "none",
                "nothing",
                null,
                CoreReport.NONE,
                optimised,
                List.of(),
                rows,
                coverage,
                null,
                1_000_000,
                /* interrupted= */ false,
                List.of(),
                /* endedAtLeftover= */ false);
    }

    /** Returns coverage in which everything was reached once, except the named operations. */
    private static Coverage everything(String... without) {
        Preset preset = Objects.requireNonNull(Presets.named("small-mix"));
        Coverage coverage = new Coverage();
        for (OpKind kind : Ops.KINDS) {
            Op op = kind.all(preset.bounds().withOrder(1)).get(0);
            boolean left = List.of(without).contains(kind.name());
            Result result = left ? new Result.Rejected(Rejection.NO_SUCH_MM) : Result.OK;
            coverage.onStep(Machine.boot(preset.bounds()), op, result);
        }
        CheckReport.propertyNames().forEach(name -> coverage.onPreconditionHits(name, 1));
        return coverage;
    }

    @Test
    void passesWithFullCoverage() {
        CheckReport report = report(everything(), HELD);
        assertThat(report.verdict()).isEqualTo(Verdict.PASS);
        assertThat(report.verdictSentence())
                .isEqualTo("PASS: " + Ops.KINDS.size() + " random steps agree (a sample: another seed may find more)");
    }

    @Test
    void isIncompleteIfAThresholdWasNotCrossedBothWays() {
        ThresholdReach reach = new ThresholdReach();
        for (Threshold threshold : Threshold.values()) {
            reach.reached(threshold, /* isAbove= */ true);
            reach.reached(threshold, /* isAbove= */ threshold == Threshold.SWAP_COUNT);
        }
        var optimised =
                new OptimisedCodeReport(1, List.of(), /* hasFailed= */ false, reach.counts(), reach.neverReached());
        assertThat(report(everything(), HELD, optimised).verdictSentence())
                .isEqualTo("INCONCLUSIVE: thresholds that were not crossed: swap count downwards");
    }

    @Test
    void failsIfTheManagerDoes() {
        List<TestResult> failures = List.of(TestResult.of("manager", Verdict.FAIL, "load is wrong after 3 calls"));
        var optimised = new OptimisedCodeReport(1, failures, /* hasFailed= */ true, List.of(), List.of());
        assertThat(report(everything(), HELD, optimised).verdictSentence())
                .isEqualTo("FAIL: in the manager, load is wrong after 3 calls");
    }

    @Test
    void isIncompleteIfSomethingWasOnlyRejected() {
        CheckReport report = report(everything("load", "ldg"), HELD);
        assertThat(report.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(report.verdictSentence()).isEqualTo("INCONCLUSIVE: not covered within the budget: load, ldg");
    }

    @Test
    void requiresNoOperationThatItsPresetsDisable() {
        CheckReport report = report(everything("fork", "pmd.fault"), HELD);
        assertThat(report.verdict()).isEqualTo(Verdict.PASS);
    }

    @Test
    void isIncompleteIfABugHasNoCounterexample() {
        ReplaySummary replayed =
                new ReplaySummary(0, 0, List.of(), Map.of("a-bug", false), /* ranOnChosenDesign= */ false, Map.of());
        assertThat(report(everything(), replayed).verdictSentence())
                .isEqualTo("INCONCLUSIVE: bugs without a counterexample: a-bug");
    }

    @Test
    void failsIfACounterexampleDoesNotReproduce() {
        ReplaySummary replayed = new ReplaySummary(
                2, 1, List.of("a.cex: wrong"), Map.of("a-bug", true), /* ranOnChosenDesign= */ false, Map.of());
        CheckReport report = report(everything(), replayed);
        assertThat(report.verdictSentence()).startsWith("FAIL: 1 replayed file fails (");
        assertThat(Json.of(CheckJson.of(report)).toString()).contains("a.cex: wrong");
    }
}
