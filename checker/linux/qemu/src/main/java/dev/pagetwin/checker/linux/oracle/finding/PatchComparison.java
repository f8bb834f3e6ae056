package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the same programs with and without a patch, to find a failure that only the patched kernel has.
 *
 * @param tested runs programs on the patched kernel
 * @param base runs programs on the kernel without the patch
 */
public record PatchComparison(Runner tested, Runner base) {
    /**
     * Runs programs on both kernels, and returns the first {@link Regression}, such as a call that the patched kernel
     * handles worse than the base. Returns null if there is none. The calls after the regression are dropped, since
     * they may show a bug of the base.
     */
    public @Nullable Finding findRegression(List<Program> earlier, Program program) {
        Outcome patched = tested.run(earlier, program, /* profile= */ false);
        Failure failure = Regression.needsRunOnBase(patched, /* first= */ 1)
                ? Regression.findBetween(base.run(earlier, program, /* profile= */ false), patched)
                : null;
        return failure == null ? null : new Finding(earlier, program, failure).withoutCallsAfterFailure();
    }

    /**
     * Looks for a new crash behind an old bug. This applies if the failure is a wrong value, such as lost data, that is
     * followed by a crash. If the base has the wrong value but no crash, returns a finding for the crash alone.
     * Otherwise returns null.
     */
    public @Nullable Finding findNewCrash(Finding finding) {
        Failure failure = finding.failure();
        // True if the failure is not itself a crash, but carries the report of a later crash.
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
