package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.ExcusedFailureNotes;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports which failures of the base (the kernel without the patch) the patch has fixed. Searches, replays and litmus
 * tests collect the failures that only the base has shown, and pass them to {@link #report} when they end.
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
     * Returns a failure of the base, shrunk, if the patch fixes it, and otherwise null. The failure is fixed if the
     * patched kernel does not have it, and if a judge with the two kernels swapped calls it new. The patched kernel
     * must also run the program to its end, with the same results before the failure. Otherwise a patch that merely
     * refuses the calls would count as a fix.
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
        if (reversed.judge(baseFailure, /* shrink= */ true) instanceof Judgement.New fixed
                && fixed.finding().completesAlikeOn(run.runner(), unpatched)) {
            return fixed.finding();
        }
        return null;
    }

    /**
     * Whether it proves a fix if the patched kernel passes the programs of this failure. It proves nothing if a program
     * has a race or kills a process: any patch shifts the timing, so the bug may still be there.
     */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    /** Whether the patched kernel has shown this failure of the base earlier in the run, or shows it now. */
    private boolean failsOnPatchedKernel(Finding baseFailure) {
        return run.reportedBugs().stream()
                        .anyMatch(bug -> bug.finding().failure().sameAs(baseFailure.failure()))
                || baseFailure.reproduceOn(run.runner()) != null;
    }
}
