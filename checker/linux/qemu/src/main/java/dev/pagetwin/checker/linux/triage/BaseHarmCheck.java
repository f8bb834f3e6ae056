package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds out for the {@link Judge} whether the programs of a finding show a possible security bug of the base, the
 * kernel without the patch. Such programs might work against released kernels, and must stay private. Even programs
 * that fail harmlessly on the patched kernel may crash the base.
 *
 * <p>The command {@code linux replay} tries other timings of a published program: other delays of its races, and other
 * failed allocations. So those timings must be harmless too.
 */
final class BaseHarmCheck {
    private final Runner base;
    private final BaseKnowledge baseBugs;
    private final Stop stop;

    /** The findings whose programs show a possible security bug of the base with another timing. */
    private final Set<Finding> harmfulWhenRetimed = new HashSet<>();

    BaseHarmCheck(Runner base, BaseKnowledge baseBugs, Stop stop) {
        this.base = base;
        this.baseBugs = baseBugs;
        this.stop = stop;
    }

    /** Whether the programs show a possible security bug when run on the base now, or have done so when retimed. */
    boolean mayHarm(Finding finding) {
        return harmfulWhenRetimed.contains(finding) || showsSecurityBug(finding);
    }

    void noteHarmfulWhenRetimed(Finding finding) {
        harmfulWhenRetimed.add(finding);
    }

    /**
     * Runs the programs on the base with each timing that {@code linux replay} would try, unless the log shows that a
     * {@link BaseInquiry} has done so. After an interrupt there is no time to check, so the finding counts as harmful.
     */
    void checkUntriedTimings(Finding finding, List<Attempt> log) {
        boolean isAlreadyChecked = log.stream().anyMatch(BaseHarmCheck::hasTriedAllTimings) && !stop.shouldStop();
        if (isAlreadyChecked || !Timing.dependsOnTiming(finding)) {
            return;
        }
        if (stop.shouldStop()
                || Timing.variants(base, finding, Timing.DEFAULT_BUDGET)
                        .anyMatch(variant -> stop.shouldStop() || showsSecurityBug(variant))) {
            harmfulWhenRetimed.add(finding);
        }
    }

    /** Whether an attempt is a sweep of timings that has not stopped early, at a timing with which the base fails. */
    private static boolean hasTriedAllTimings(Attempt attempt) {
        return attempt instanceof Attempt.OnBase asked
                && asked.question() == Question.OTHER_TIMING
                && asked.answer() != Answer.FAILS;
    }

    /** Whether the programs of a finding crash the base, or give it a failure that could be a security bug. */
    private boolean showsSecurityBug(Finding finding) {
        Failure onBase = finding.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        if (onBase == null || onBase.kind() == Failure.Kind.LEAK) {
            return false;
        }
        // If the programs use a call that the base does not have, wrong values on the base are to be expected, and show
        // no bug.
        return onBase.includesCrash() || (onBase.mayBeSecurityBug() && !baseBugs.lacksCallOf(base, finding));
    }
}
