package dev.pagetwin.checker.linux.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.VerdictRow;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Capabilities.Reason.Cause;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.ExecutorError;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import dev.pagetwin.checker.linux.series.coverage.Reason;
import dev.pagetwin.checker.linux.series.patch.OrderingChange;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import dev.pagetwin.checker.linux.triage.ProgramJudgement.Blame;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.BehaviourChange;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.GainedFeature;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.IncompleteComparison;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.LostFeature;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.ModelComparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.OnlySkips;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.SearchExtent;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.BugInLitmusTest;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FailureWithoutBase;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FixedFailure;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.TriagedFailure;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.BootCrash;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.GuestError;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.Prerequisites;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.TestsPrevented;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnmetNeeds;
import dev.pagetwin.checker.linux.verdict.GuestEvidence.UnprobedBase;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramEnd;
import dev.pagetwin.checker.linux.verdict.ProgramEvidence.ProgramProblem;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.NothingToShrink;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedChange;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ShrunkFile;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.ChangedOrdering;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepBuildStopped;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepCompileError;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.verdict.VerdictTables;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VerdictTableTest {
    private static final Failure FAILURE = Failure.of(Failure.Kind.LOST_TAGS, 1, "made up");
    private static final Finding FINDING = new Finding(Program.parse("setup; mmap"), FAILURE);
    private static final Judgement UNCONFIRMED = new Judgement.Unconfirmed(FINDING, Judgement.Reason.DOES_NOT_REPEAT);
    private static final GuestException ERROR = new GuestException("QEMU has exited");
    private static final Execution EXITED = execution("", 0, "");

    record Example(String verdict, Evidence evidence) {}

    private static final List<Example> EXAMPLES = List.of(
            new Example("FAIL", new BootCrash(FAILURE)),
            new Example("INCONCLUSIVE", new TestsPrevented(new BootCrash(FAILURE))),
            new Example("SKIP", new GuestEvidence.BootRegression(List.of(new ExecutorError("write to /sys/a", -2)))),
            new Example("FAIL", new GuestEvidence.BootRegression(List.of(new ExecutorError("write to /sys/a", -22)))),
            new Example("INCONCLUSIVE", new GuestError("a", ERROR, false)),
            new Example("PASS", lacking(Feature.ZRAM, Feature.BRD)),
            new Example("INCONCLUSIVE", lacking(Feature.ZRAM, Feature.BRD, Feature.LOOP)),
            new Example("INCONCLUSIVE", lacking(Feature.MTE)),
            new Example("SKIP", new UnmetNeeds("a", List.of("KSM"))),
            new Example("INCONCLUSIVE", new UnprobedBase(ERROR)),
            new Example("FAIL (known)", triaged(new Judgement.Known(FINDING, Judgement.Rule.SAME_ON_BASE), true)),
            new Example("FAIL", triaged(new Judgement.New(FINDING), true)),
            new Example("INCONCLUSIVE", triaged(UNCONFIRMED, true)),
            new Example("FAIL", triaged(UNCONFIRMED, false)),
            new Example(
                    "FAIL",
                    new BugInLitmusTest(
                            "a", triaged(new Judgement.New(FINDING), true).bug(), "a")),
            new Example("INCONCLUSIVE", new FailureWithoutBase(VerdictTable.judge(new BootCrash(FAILURE)))),
            new Example("PASS", new FixedFailure("lost tags")),
            new Example("FAIL", new LostFeature(Feature.ZSWAP, because(Cause.UNAVAILABLE))),
            new Example("INCONCLUSIVE", new LostFeature(Feature.ZSWAP, because(Cause.NO_EFFECT))),
            new Example("FAIL", new GainedFeature(Feature.ZSWAP, because(Cause.FORBIDDEN))),
            new Example("PASS", new GainedFeature(Feature.ZSWAP, because(Cause.UNAVAILABLE))),
            new Example("FAIL", new BehaviourChange("a", "b", "c", true)),
            new Example("PASS", new BehaviourChange("a", "b", "c", false)),
            new Example("INCONCLUSIVE", new IncompleteComparison(true, 0)),
            new Example("FAIL", new ModelComparison("7.3", List.of("a"), List.of(), 9, 1, 1)),
            new Example("FAIL", new ModelComparison("7.3", List.of(), List.of("a"), 9, 1, 1)),
            new Example("PASS", new ModelComparison("7.3", List.of(), List.of(), 9, 1, 1)),
            new Example("INCONCLUSIVE", new SearchExtent(99, 99, 0, false)),
            new Example("INCONCLUSIVE", new SearchExtent(0, 0, 0, true)),
            new Example("INCONCLUSIVE", new SearchExtent(100, 200, 101, false)),
            new Example("PASS", new SearchExtent(100, 200, 100, false)),
            new Example("PASS", new SearchExtent(1, 0, 0, true)),
            new Example("INCONCLUSIVE", new OnlySkips()),
            new Example("INCONCLUSIVE", oneLine(ChangedLine.Status.NEVER_RAN, 75)),
            new Example("PASS", oneLine(ChangedLine.Status.NEVER_RAN, 0)),
            new Example("PASS", oneLine(ChangedLine.Status.RAN, 100)),
            new Example("PASS", replayed(ReplayEnd.COMPLETED)),
            new Example("SKIP", replayed(ReplayEnd.NOT_APPLICABLE)),
            new Example("INCONCLUSIVE", replayed(ReplayEnd.ABANDONED)),
            new Example(
                    "INCONCLUSIVE",
                    new ReplayedChange("a", FAILURE, "1", null, /* hasBase= */ true, /* noFunctionalChange= */ true)),
            new Example(
                    "FAIL",
                    new ReplayedChange("a", FAILURE, "1", "2", /* hasBase= */ true, /* noFunctionalChange= */ true)),
            new Example(
                    "PASS",
                    new ReplayedChange("a", FAILURE, "1", "2", /* hasBase= */ true, /* noFunctionalChange= */ false)),
            new Example(
                    "PASS",
                    new ReplayedChange("a", FAILURE, "1", "1", /* hasBase= */ true, /* noFunctionalChange= */ true)),
            new Example("FAIL", new NothingToShrink(replayed(ReplayEnd.COMPLETED))),
            new Example("INCONCLUSIVE", new NothingToShrink(replayed(ReplayEnd.NOT_APPLICABLE))),
            new Example("PASS", new ShrunkFile(Path.of("a"), 1, 2, true)),
            new Example("INCONCLUSIVE", new ShrunkFile(Path.of("a"), 1, 2, false)),
            new Example("FAIL (known)", complaint(Blame.KNOWN, EXITED, true)),
            new Example("INCONCLUSIVE", complaint(Blame.KNOWN, EXITED, false)),
            new Example("INCONCLUSIVE", complaint(Blame.UNSTEADY, EXITED, true)),
            new Example("INCONCLUSIVE", complaint(Blame.UNCOMPARED, EXITED, true)),
            new Example("INCONCLUSIVE", complaint(Blame.NEW, null, true)),
            new Example("FAIL (known)", complaint(Blame.NEW, null, false, "a.c: case 1 fails")),
            new Example("FAIL", complaint(Blame.NEW, null, false, "a.c: case 2 fails")),
            new Example("FAIL", complaint(Blame.NEW, EXITED, true)),
            new Example("INCONCLUSIVE", new ProgramEnd("a", execution("ok 1", 0, "output"))),
            new Example("INCONCLUSIVE", new ProgramEnd("a", execution("ok 1", -1, ""))),
            new Example("PASS", new ProgramEnd("a", EXITED)),
            new Example("SKIP", new ProgramEnd("a", execution("ok 1 # SKIP", 0, ""))),
            new Example("FAIL", new LockdepCompileError(List.of("error"))),
            new Example("INCONCLUSIVE", new LockdepBuildStopped(new Unsupported("the disk is full"))),
            new Example("SKIP", new ChangedOrdering(List.of(new OrderingChange("mm/a.c", "smp_rmb")))));

    @Test
    void eachExampleGetsItsVerdict() {
        assertThat(EXAMPLES)
                .allSatisfy(example ->
                        assertThat(VerdictTable.judge(example.evidence).text()).startsWith(example.verdict + ": "));
    }

    @Test
    void eachRowDecidesAnExample() {
        assertThat(EXAMPLES.stream().map(example -> VerdictRow.matching(VerdictTable.ROWS, example.evidence)))
                .containsAll(VerdictTable.ROWS);
    }

    @Test
    void eachKindOfEvidenceEndsWithAnUnconditionalRow() {
        VerdictTables.assertComplete(VerdictTable.ROWS, Evidence.class);
    }

    @Test
    void theManualHasTheSameRows() {
        VerdictTables.assertInManual("checker/linux/docs/verdicts.md", VerdictTable.ROWS);
    }

    private static Capabilities.Reason because(Cause cause) {
        return new Capabilities.Reason("made up", cause);
    }

    private static Evidence lacking(Feature... features) {
        Map<Feature, Capabilities.Reason> missing =
                Stream.of(features).collect(Collectors.toMap(feature -> feature, _ -> because(Cause.UNAVAILABLE)));
        return new Prerequisites(new Capabilities("7.3", 4096, missing, true));
    }

    private static TriagedFailure triaged(Judgement judgement, boolean hasBase) {
        return new TriagedFailure("a", new Bug(FINDING.signature(), judgement, 1, false), hasBase, false);
    }

    private static Evidence oneLine(ChangedLine.Status status, int failUnder) {
        List<ChangedLine> lines = List.of(new ChangedLine("a.c", 1, "f", status, Reason.NONE, true));
        HunkCoverage hunk = new HunkCoverage(
                new Series.FileChange("a.c", "f();\n", "", /* onDisk= */ "f();\n", List.of()),
                new Series.Hunk(1, 1, 0, 0),
                lines,
                true);
        return new LineCoverage(new CoverageGate(failUnder), new CoverageReport(List.of(hunk), List.of(), List.of()));
    }

    private static ReplayedFile replayed(ReplayEnd end) {
        return new ReplayedFile("a.cex", end, "made up");
    }

    private static Execution execution(String output, long waitStatus, String limit) {
        return new Execution(output, "", waitStatus, List.of(), limit, "", List.of());
    }

    private static Evidence complaint(Blame blame, Execution onBase, boolean inBase, String... listed) {
        ProgramJudgement.Problem problem = new ProgramJudgement.Problem("case 1 fails", "not ok 1", null, blame);
        return new ProgramProblem(
                "a.c", problem, new ProgramJudgement(EXITED, onBase, List.of(problem)), inBase, Set.of(listed));
    }
}
