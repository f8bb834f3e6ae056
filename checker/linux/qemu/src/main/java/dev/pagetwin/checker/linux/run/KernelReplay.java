package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.replay.Replayer;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedChange;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code linux replay} on a booted kernel. A failure is tried on the base, to tell whether it is new. So is a file that
 * passes and may have run changed code, to tell whether the patch has fixed it.
 */
public final class KernelReplay {
    /** The replayer tries other timings whatever code a program runs. */
    private static final Code ALWAYS_VARY_TIMING = Code.NONE;

    private final KernelRun run;
    private final RunContext context;
    private final KernelSummary summary;
    private final Runner runner;

    /** Null if there is no patch, or its base does not build or boot. */
    private final @Nullable Runner base;

    private final Replayer replayer;

    public KernelReplay(KernelRun run) {
        this.run = run;
        this.context = run.context();
        this.summary = run.summary();
        this.runner = run.runner();
        this.base = run.base();
        this.replayer = new Replayer(runner, base, run.features());
    }

    public void replay(List<KernelInput> inputs, boolean noFunctionalChange, Debugger debugger) {
        OverallProgress.beginStage(context, /* share= */ 1);
        List<Finding> baseFailures = new ArrayList<>();
        for (int i = 0; i < inputs.size() && !context.stop().shouldStop(); i++) {
            context.progress().at("replaying", i, inputs.size());
            baseFailures.addAll(replayInput(inputs.get(i), noFunctionalChange, debugger));
        }
        summary.addRulesForReview(runner.rulesForReview());
        new FixedFailures(run).report(baseFailures);
    }

    /** If the input passes and may have run changed code, returns its failures on the base. */
    private List<Finding> replayInput(KernelInput input, boolean noFunctionalChange, Debugger debugger) {
        CoveredReplay replay = replayWithCoverage(input);
        Replayer.Result result = replay.result();
        boolean failed = result.end() == ReplayEnd.DIVERGED;
        if (failed) {
            Finding failing = reportFailures(input, result, debugger);
            debugger.stopForGdb(failing.programs(), failing.failure());
            return List.of();
        }
        ReplayedFile evidence = new ReplayedFile(input.name(), result.end(), result.message());
        if (result.end() == ReplayEnd.NOT_APPLICABLE) {
            summary.add(evidence);
            return List.of();
        }

        boolean passed = result.end() == ReplayEnd.COMPLETED;
        boolean mayShowFix = passed && replay.mayHaveRunPatch();
        List<Finding> baseFailures = mayShowFix ? failuresOnBase(input) : List.of();
        String listing = listingUnlessSensitive(input, baseFailures, debugger);
        if (passed && input instanceof KernelInput.Calls calls && recordsBehaviourChange(calls)) {
            reportBehaviourChange(calls, noFunctionalChange, listing);
        } else {
            summary.add(VerdictTable.judge(evidence).withDetail(listing));
        }
        debugger.stopForGdb(replayer.programs(input), input.recordedFailure());
        return baseFailures;
    }

    /** {@code mayHaveRunPatch} is assumed if the changed code is not known. */
    private record CoveredReplay(Replayer.Result result, boolean mayHaveRunPatch) {}

    private CoveredReplay replayWithCoverage(KernelInput input) {
        // To see what this input alone runs, clear the runner's coverage, and add the earlier coverage back afterwards.
        BitSet ranEarlier = (BitSet) runner.coverage().clone();
        runner.coverage().clear();
        Replayer.Result result = replayer.replay(input, ALWAYS_VARY_TIMING);
        BitSet changedCode = runner.image().changedCode();
        boolean mayHaveRunPatch = changedCode.isEmpty() || changedCode.intersects(runner.coverage());
        runner.coverage().or(ranEarlier);
        return new CoveredReplay(result, mayHaveRunPatch);
    }

    private static boolean recordsBehaviourChange(KernelInput.Calls input) {
        return input.recordedFailure().kind() == Failure.Kind.CHANGE;
    }

    private List<Finding> failuresOnBase(KernelInput input) {
        Runner unpatched = base;
        if (unpatched == null) {
            return List.of();
        }
        return new Replayer(unpatched, /* base= */ null, run.features())
                .replay(input, ALWAYS_VARY_TIMING)
                .failures();
    }

    /** Empty if the calls could reveal a security bug, judging by the base or else by the recorded failure. */
    private String listingUnlessSensitive(KernelInput input, List<Finding> baseFailures, Debugger debugger) {
        Failure recorded = input.recordedFailure();
        boolean recordsSensitiveFailure = base == null && recorded != null && recorded.mayBeSecurityBug();
        if (recordsSensitiveFailure || baseFailures.stream().anyMatch(finding -> Redaction.withholds(finding))) {
            debugger.noteThatLogIsWithheld();
            return "";
        }
        return debugger.callsWithKernelLog(replayer.programs(input));
    }

    /**
     * Stops after the first failure that fails the run, since later ones are mostly its consequences. Returns that
     * failure, or else the first.
     */
    private Finding reportFailures(KernelInput input, Replayer.Result result, Debugger debugger) {
        for (Finding finding : result.failures()) {
            Bug bug = judge(finding);
            TestResult test = run.failureReporter().resultWithoutFile(input.name(), bug, debugger.listingOf(bug));
            if (differsFromFile(finding, input)) {
                test = test.withDetail("With another delay or fail-nth than the file has:\n" + test.detail());
            }
            run.addBugResult(bug, new PageStateExplainer(run).explainBug(test, bug));
            if (context.failsRun(test)) {
                return bug.finding();
            }
        }
        return result.failures().get(0);
    }

    private Bug judge(Finding finding) {
        Judgement judgement = run.judge().judge(finding, /* shrink= */ false);
        Bug bug = run.asBug(judgement.finding(), judgement);
        return RaceStacks.withStacks(bug, runner, context.stop());
    }

    /** If a program passes as written, the replayer varies its races and its {@code fail-nth}. */
    private static boolean differsFromFile(Finding failing, KernelInput input) {
        return input instanceof KernelInput.Calls calls
                && !calls.cex().finding().programs().containsAll(failing.programs());
    }

    private void reportBehaviourChange(KernelInput.Calls input, boolean noFunctionalChange, String listing) {
        Finding change = input.cex().finding();
        run.releaseVms();
        // A value is null if the program fails on that kernel, or lacks the recorded call.
        String patchedValue = Change.valueOfSavedChangeOn(runner.image(), change);
        // Without a base, compare the value with itself, so that no difference is reported.
        String baseValue = base == null ? patchedValue : Change.valueOfSavedChangeOn(base.image(), change);
        ReplayedChange evidence = new ReplayedChange(
                input.name(),
                change.failure(),
                patchedValue,
                baseValue,
                /* hasBase= */ base != null,
                noFunctionalChange);
        boolean programRanToEnd = !evidence.endedEarly();
        TestResult test = VerdictTable.judge(evidence).withDetail(programRanToEnd ? listing : "");
        if (evidence.differs()) {
            summary.addComparison(List.of(test), noFunctionalChange);
        } else {
            summary.add(test);
        }
    }
}
