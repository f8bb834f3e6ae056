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

/** Reports which failures of the base the patch has fixed. */
record FixedFailures(KernelRun run) {
    /** Does nothing if the run has failed or was interrupted. */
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
     * Returns the minimised failure if the patch fixes it. Undoing the patch must count as a regression, and the
     * patched kernel must complete the program, or one that merely refuses the calls would count as a fix.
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

    /** Any patch shifts the timing, so a program with a race or a kill may pass although the bug is still there. */
    static boolean canShowFix(Finding finding) {
        return finding.programs().stream().noneMatch(program -> program.uses(Arg.RACE) || program.uses(Arg.KILL));
    }

    private boolean failsOnPatchedKernel(Finding baseFailure) {
        boolean hasFailedEarlier = run.reportedBugs().stream()
                .anyMatch(bug -> bug.finding().failure().sameAs(baseFailure.failure()));
        return hasFailedEarlier || baseFailure.reproduceOn(run.runner()) != null;
    }
}
