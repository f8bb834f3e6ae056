package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the same programs with and without a patch, to find a failure that only the patched kernel has. */
public record PatchComparison(Runner tested, Runner base) {
    /** The calls after the regression are dropped, since they may show a bug of the base. */
    public @Nullable Finding findRegression(List<Program> earlier, Program program) {
        Outcome patched = tested.run(earlier, program, /* profile= */ false);
        Failure failure = Regression.needsRunOnBase(patched, /* first= */ 1)
                ? Regression.findBetween(base.run(earlier, program, /* profile= */ false), patched)
                : null;
        return failure == null ? null : new Finding(earlier, program, failure).withoutCallsAfterFailure();
    }

    /** If a wrong value is followed by a crash, and the base has only the wrong value, returns the crash alone. */
    public @Nullable Finding findNewCrash(Finding finding) {
        Failure failure = finding.failure();
        boolean isFollowedByCrash =
                failure.includesCrashOrBreach() && !failure.source().hasKernelStack();
        if (!isFollowedByCrash) {
            return null;
        }
        Finding onBase = finding.findIn(base.run(finding.earlier(), finding.program(), /* profile= */ false));
        if (onBase == null || onBase.failure().includesCrashOrBreach()) {
            return null;
        }
        // The outcome lists the wrong value first, and the crash second.
        List<Failure> failures = tested.run(finding.earlier(), finding.program(), /* profile= */ false)
                .failures();
        return failures.size() < 2 ? null : new Finding(finding.earlier(), finding.program(), failures.get(1));
    }
}
