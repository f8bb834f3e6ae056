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
 * The state of one command on a booted kernel. {@link KernelBoot} creates this record and passes it to the command: a
 * search, a replay, a shrink or the user's tests. The command adds results to the summary as it goes, so that they
 * survive if QEMU fails later. The last six components are empty at first, and the command fills them too.
 *
 * @param target the kernels to test, and the options of the command
 * @param context the settings and services that any command has, such as its budget and its output directory
 * @param summary receives the results and the lines of the report
 * @param runner runs programs on the kernel under test
 * @param base runs programs on the base, which is the kernel without the patch under test; null if there is no base
 * @param features what the kernel under test supports
 * @param knownSignatures the signatures in the lists of known bugs. If there is a base, the default is to use the lists
 *     of all Linux releases
 * @param judge repeats a failure, minimises its program, and decides whether the failure is new
 * @param reportedBugs the bugs that have a result so far, known ones included
 * @param regressions the failures that the patch is shown to cause, by the name of their result
 * @param stateTables the cache of {@link PageStateExplainer}: for a failure, the state of its program's pages after
 *     each call
 * @param samplePrograms programs to run later on the base, to measure the coverage of the lines that the patch deletes.
 *     They are the programs of the regressions, samples from litmus tests, and a few for each path through the patch
 * @param callsReachingPatch the tested system calls that ran changed code and did something new. Each is stored as the
 *     {@link State} after the call, which includes the calls that lead to that state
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
    /** A run that has no results yet. */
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

    /**
     * The signatures of the failures that count as known without any further test. Empty if there is a base, since a
     * failure is then tried on the base instead.
     */
    Set<String> signaturesThatExcuseFailures() {
        return base == null ? knownSignatures.stream().map(Signature::toString).collect(Collectors.toSet()) : Set.of();
    }

    /** Turns the failures of this run into counterexample files and test results. */
    public FailureReporter failureReporter() {
        return new FailureReporter(target, features, context);
    }

    /** The work that both runners have done so far, in the unit of {@link Runner#cost}. */
    long cost() {
        return runner.cost() + (base == null ? 0 : base.cost());
    }

    /**
     * Reports a bug that a search has found, and writes its counterexample unless the bug is known. Does nothing
     * unless the bug {@link #needsOwnResult}.
     *
     * @param strategy the kind of test that has found the bug, such as races
     */
    public void reportBug(Bug bug, String strategy) {
        reportBug(bug, strategy, KernelCex.listing(bug.finding().program()));
    }

    /** Like {@link #reportBug(Bug, String)}, but the result shows the failing program as {@code listing}. */
    void reportBug(Bug bug, String strategy, List<String> listing) {
        if (needsOwnResult(bug)) {
            TestResult plainResult = failureReporter().resultWithCounterexample(bug, listing);
            TestResult test = new PageStateExplainer(this).explainBug(plainResult, bug);
            // The details of a possible security bug are withheld, that is, kept out of the public report.
            boolean withheld = failureReporter().isWithheld(bug);
            // The attempts are the judge's log: repeating the failure, shrinking it, and trying it on the base.
            if (!bug.attempts().isEmpty()) {
                summary.detailNote(Topic.TRIAGE, TriageLog.text(test.name(), bug.attempts(), withheld));
            }
            // For a possible security bug, even the name of the strategy would hint at the trigger.
            addBugResult(
                    bug, withheld ? test : test.withDetail(test.detail().stripTrailing() + "\nFound by: " + strategy));
        }
    }

    /**
     * Whether a bug gets a result when it is reported. A known bug always does. <em>Known</em> means that the judge has
     * excused the bug, not that this run has reported it before. Any other bug gets no result if it is only a special
     * case of one in {@code reportedBugs}.
     */
    boolean needsOwnResult(Bug bug) {
        return bug.isKnown() || reportedBugs.stream().noneMatch(seen -> seen.covers(bug));
    }

    /**
     * Counts all code that the base has run towards the coverage of deleted lines. Call this only after a command that
     * has run the user's own programs on the base.
     */
    public void countBaseCoverage() {
        if (base != null) {
            ranOnBase.or(base.coverage());
        }
    }

    /**
     * Returns the runners' VMs to their pools, so that the threads of a search can use them without a boot. A closed
     * runner remains usable: it takes a VM again when it needs one.
     */
    public void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    /**
     * Adds the result of a bug. If the patch causes the bug, also records it as a regression, unless the user's
     * {@code --baseline} file lists it as accepted.
     */
    void addBugResult(Bug bug, TestResult test) {
        summary.add(test);
        reportedBugs.add(bug);
        if (failureReporter().isCausedByPatch(bug) && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
            // Failing programs go to the front of the samples.
            samplePrograms.add(0, bug.finding().program());
        }
    }

    /** Makes a {@link Bug}, which is a group of like failures, from a single failure and the judge's decision on it. */
    Bug asBug(Finding finding, Judgement judgement) {
        boolean mayShowSecurityBugOfBase = judge.mayHarmBase(finding);
        return new Bug(finding.signature(), judgement, /* count= */ 1, mayShowSecurityBugOfBase);
    }
}
