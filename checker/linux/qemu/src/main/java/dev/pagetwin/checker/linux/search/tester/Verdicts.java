package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Decides whether a program has passed, and adds its failures and regressions to the job's result. */
record Verdicts(Worker worker, Program stateProgram) {
    Result judgeAndConsultBase(Outcome tested, boolean looksWrong) {
        MeteredKernel base = looksWrong || tested.failure() != null ? worker.base() : null;
        return judge(tested, base == null ? null : base.run(stateProgram, tested.program()));
    }

    /** A regression is reported, but does not make the result FAILED, since it is confirmed only later. */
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
        return tested.isPaused() ? Result.PASSED : Result.ABANDONED;
    }

    private static boolean mayShowSecurityBug(Outcome outcome) {
        return outcome.failures().stream().anyMatch(Failure::mayBeSecurityBug);
    }
}
