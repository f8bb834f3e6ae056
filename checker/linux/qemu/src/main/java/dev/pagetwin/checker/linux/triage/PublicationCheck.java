package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Question;

/**
 * Says whether a failing program may be published. One that also shows a security bug of the base could work against
 * released kernels. So if the failure resembles such a bug, the program stays private unless the sweeps were complete.
 *
 * @param timingHarmsBase whether another timing has shown a possible security bug of the base, other than a leak
 */
record PublicationCheck(DisputedFailure disputed, BaseSweeps sweeps, boolean timingHarmsBase) {
    boolean isAllowed() {
        // "pagetwin linux replay" also tries other timings, which would reveal the base's security bug.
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
