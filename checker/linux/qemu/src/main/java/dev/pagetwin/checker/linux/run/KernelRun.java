package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.report.TriageLog;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The state of one command on a booted kernel. The command adds results to the summary as it goes, so that they survive
 * if QEMU fails later. It fills the last six components too.
 *
 * @param base null if there is no base
 * @param knownSignatures from the baselines; with a base, by default those of all releases
 * @param regressions the failures that the patch is shown to cause, by the name of their result
 * @param samplePrograms to run later on the base, for the coverage of deleted lines
 * @param callsReachingPatch the novel calls that ran changed code, each as the {@link State} after it
 * @param ranOnBase the base's instructions that have run, for the coverage of deleted lines
 */
public record KernelRun(
        KernelTarget target,
        RunContext context,
        KernelSummary summary,
        Runner runner,
        @Nullable Runner base,
        Capabilities features,
        List<Signature> knownSignatures,
        Judge judge,
        List<Bug> reportedBugs,
        Map<String, Finding> regressions,
        Map<Finding, StateTable> stateTables,
        List<Program> samplePrograms,
        List<State> callsReachingPatch,
        BitSet ranOnBase) {
    KernelRun(
            KernelTarget target,
            RunContext context,
            KernelSummary summary,
            Runner runner,
            @Nullable Runner base,
            Capabilities features,
            List<Signature> knownSignatures,
            Judge judge) {
        this(
                target,
                context,
                summary,
                runner,
                base,
                features,
                knownSignatures,
                judge,
                /* reportedBugs= */ new ArrayList<>(),
                /* regressions= */ new LinkedHashMap<>(),
                /* stateTables= */ new HashMap<>(),
                /* samplePrograms= */ new ArrayList<>(),
                /* callsReachingPatch= */ new ArrayList<>(),
                /* ranOnBase= */ new BitSet());
    }

    /** Empty if there is a base, since a failure is then tried on the base instead. */
    Set<String> signaturesThatExcuseFailures() {
        return base == null ? knownSignatures.stream().map(Signature::toString).collect(Collectors.toSet()) : Set.of();
    }

    public FailureReporter failureReporter() {
        return new FailureReporter(target, features, context);
    }

    /** The work that both runners have done so far, in the unit of {@link Runner#cost}. */
    long cost() {
        return runner.cost() + (base == null ? 0 : base.cost());
    }

    /** Writes the counterexample too, unless the bug is known. Does nothing unless the bug {@link #needsOwnResult}. */
    public void reportBug(Bug bug, String strategy) {
        reportBug(bug, strategy, KernelCex.listing(bug.finding().program()));
    }

    void reportBug(Bug bug, String strategy, List<String> listing) {
        if (needsOwnResult(bug)) {
            TestResult plainResult = failureReporter().resultWithCounterexample(bug, listing);
            TestResult test = new PageStateExplainer(this).explainBug(plainResult, bug);
            boolean withheld = failureReporter().isWithheld(bug);
            if (!bug.attempts().isEmpty()) {
                summary.detailNote(Topic.TRIAGE, TriageLog.text(test.name(), bug.attempts(), withheld));
            }
            // For a possible security bug, even the name of the strategy would hint at the trigger.
            addBugResult(
                    bug, withheld ? test : test.withDetail(test.detail().stripTrailing() + "\nFound by: " + strategy));
        }
    }

    /** A known (excused) bug always does. Any other does not if it is a special case of one in {@code reportedBugs}. */
    boolean needsOwnResult(Bug bug) {
        return bug.isKnown() || reportedBugs.stream().noneMatch(seen -> seen.covers(bug));
    }

    /** For the coverage of deleted lines. Call this only after a command has run the user's programs on the base. */
    public void countBaseCoverage() {
        if (base != null) {
            ranOnBase.or(base.coverage());
        }
    }

    /**
     * Lets a search's threads use the runners' VMs without a boot. A closed runner takes a VM again when it needs one.
     */
    public void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    void addBugResult(Bug bug, TestResult test) {
        summary.add(test);
        reportedBugs.add(bug);
        if (failureReporter().isCausedByPatch(bug) && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
            // Failing programs go to the front of the samples.
            samplePrograms.add(0, bug.finding().program());
        }
    }

    Bug asBug(Finding finding, Judgement judgement) {
        boolean mayShowSecurityBugOfBase = judge.mayHarmBase(finding);
        return new Bug(finding.signature(), judgement, /* count= */ 1, mayShowSecurityBugOfBase);
    }
}
