package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a program has passed on the kernel under test, and adds any failures to the job's result. If the
 * program also ran on the <em>base</em>, the kernel without the patch, this class looks for a <em>regression</em>: a
 * call that works only on the base.
 *
 * @param stateProgram the calls with which each program begins, which build the state under test
 */
record Verdicts(Worker worker, Program stateProgram) {
    /**
     * Judges an outcome. If the program has failed or {@code looksWrong} is set, the same program first runs on the
     * base, if there is one.
     */
    Result judgeAndConsultBase(Outcome tested, boolean looksWrong) {
        MeteredKernel base = looksWrong || tested.failure() != null ? worker.base() : null;
        return judge(tested, base == null ? null : base.run(stateProgram, tested.program()));
    }

    /**
     * Judges an outcome. A regression is reported, but does not make the result FAILED, since it is confirmed only
     * later.
     *
     * @param onBase the outcome of the same program on the base, or null if it did not run there
     */
    Result judge(Outcome tested, @Nullable Outcome onBase) {
        worker.reportFailures(/* earlier= */ List.of(), tested, onBase);
        if (mayShowSecurityBug(tested) || (onBase != null && mayShowSecurityBug(onBase))) {
            // This result keeps the call out of all reports.
            return Result.FAILED_PRIVATELY;
        }
        if (tested.failure() != null) {
            return Result.FAILED;
        }
        if (onBase != null) {
            worker.checkForRegression(tested, onBase);
        }
        // The guest pauses, and waits for more calls, only if the program has run to its end.
        return tested.isPaused() ? Result.PASSED : Result.ABANDONED;
    }

    private static boolean mayShowSecurityBug(Outcome outcome) {
        return outcome.failures().stream().anyMatch(Failure::mayBeSecurityBug);
    }
}
