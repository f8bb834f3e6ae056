package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.FixCheck;
import dev.pagetwin.checker.linux.report.ExcusedFailureNotes;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports which failures of the base (the kernel without the patch) the patch has fixed. A search, a replay or a litmus
 * test collects the failures that only the base has shown, and passes them to {@link #report} when it ends. Each
 * failure is a {@link Finding}: a failure together with the test programs that cause it.
 */
record FixedFailures(KernelRun run) {
    /** Adds the confirmed fixes to the summary. Does nothing if the run has failed or was interrupted. */
    void report(List<Finding> baseFailures) {
        RunContext context = run.context();
        boolean hasFailed =
                !run.regressions().isEmpty() || run.summary().tests().stream().anyMatch(context::failsRun);
        if (hasFailed || context.stop().shouldStop()) {
            return;
        }
        List<Finding> fixes = new ArrayList<>();
        for (Finding baseFailure : baseFailures) {
            Finding fix = confirmFix(baseFailure);
            if (fix != null) {
                fixes.add(fix);
            }
        }
        ExcusedFailureNotes.reportFixes(run.summary(), fixes);
    }

    /**
     * Checks whether the patch fixes a failure of the base. Returns the failure with a minimised program if so, and
     * otherwise null. A fix must meet three conditions:
     *
     * <ol>
     *   <li>The patched kernel does not have the failure.
     *   <li>Undoing the patch would count as a regression. The {@link Judge} decides whether a patch causes a failure,
     *       so it is asked with the two kernels swapped.
     *   <li>The patched kernel runs the program to its end, and has the same results as the base up to the failure.
     *       Otherwise a patch that merely refuses the system calls would count as a fix.
     * </ol>
     */
    private @Nullable Finding confirmFix(Finding baseFailure) {
        Runner unpatched = run.base();
        if (unpatched == null || !canShowFix(baseFailure) || failsOnPatchedKernel(baseFailure)) {
            return null;
        }
        // The base takes the place of the tested kernel, and the patched kernel acts as its base.
        Judge reversed = new Judge(
                unpatched,
                run.features(),
                run.runner(),
                /* changedCode= */ new BitSet(),
                run.knownSignatures(),
                run.context().stop());
        Judgement judgement = reversed.judge(baseFailure, /* shrink= */ true);
        if (judgement instanceof Judgement.New fixed && FixCheck.isFixed(fixed.finding(), run.runner(), unpatched)) {
            return fixed.finding();
        }
        return null;
    }

    /**
     * Whether the programs of a failure are fit to show a fix. They are not if one of them has a race or kills a
     * process. Any patch shifts the timing, so such a program may pass although the bug is still there.
     */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    /** Whether the patched kernel has shown this failure of the base earlier in the run, or shows it now. */
    private boolean failsOnPatchedKernel(Finding baseFailure) {
        boolean hasFailedEarlier = run.reportedBugs().stream()
                .anyMatch(bug -> bug.finding().failure().sameAs(baseFailure.failure()));
        return hasFailedEarlier || baseFailure.reproduceOn(run.runner()) != null;
    }
}
