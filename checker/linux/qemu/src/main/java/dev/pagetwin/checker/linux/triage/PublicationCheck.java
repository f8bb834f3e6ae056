package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Question;

/**
 * Says whether a test program that fails on a patched kernel may be published. The danger is that the program also
 * shows a security bug of the <i>base</i>, the kernel without the patch. It could then work against released kernels.
 *
 * <p>If the failure resembles a known security bug of the base, the program stays private unless the <i>sweeps</i> were
 * complete. A sweep runs changed copies of the program on the base: with other timings (delays of races, and failing
 * allocations), or with one call edited ("nearby programs"). A sweep is cut short when its budget is spent.
 *
 * @param disputed the failure of the patched kernel
 * @param sweeps the sweeps so far, none of which has shown that failure on the base
 * @param timingHarmsBase whether the program, run with another timing, has shown a possible security bug of the base
 *     other than a leak
 */
record PublicationCheck(DisputedFailure disputed, BaseSweeps sweeps, boolean timingHarmsBase) {
    /** Whether the sweeps so far leave no reason to keep the failure private. */
    boolean isAllowed() {
        // Anyone who replays a published program with "pagetwin linux replay" also tries other timings of it. That
        // would reveal the base's security bug, even if the failure of the patched kernel is harmless.
        if (timingHarmsBase) {
            return false;
        }
        if (!disputed.resemblesSecurityBugOfBase()) {
            return true;
        }
        boolean allTimingsTried = !Retiming.dependsOnTiming(disputed.trimmed()) || timingSweepsWereExhaustive();
        return allTimingsTried && !sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean timingSweepsWereExhaustive() {
        // Some failures need earlier programs to run first. Not every sweep varies those.
        boolean variedAllPrograms = disputed.trimmed().earlier().isEmpty();
        return disputed.deservesExhaustiveSweeps()
                && variedAllPrograms
                && !sweeps.wasCutShort(Question.OTHER_TIMING)
                && !sweeps.wasCutShort(Question.NEARBY_TIMING);
    }
}
