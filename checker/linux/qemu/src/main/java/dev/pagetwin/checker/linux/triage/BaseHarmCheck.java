package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds out whether a failing test is safe to publish. A {@link Finding} is a failure with the test programs that cause
 * it. It is <i>harmful</i> if its programs show a possible security bug of the <i>base</i>, the kernel without the
 * patch. Such programs might work against released kernels, and must stay private. Even programs that fail harmlessly
 * on the patched kernel may crash the base.
 *
 * <p>The <i>timing</i> of a program is when its racing threads start, and which of its allocations are made to fail.
 * The command {@code linux replay} tries other timings of a published program, so those must be harmless too.
 */
final class BaseHarmCheck {
    private final Runner base;
    private final BaseKnowledge baseBugs;
    private final Stop stop;

    /** The findings that are harmful with another timing. */
    private final Set<Finding> harmfulWhenRetimed = new HashSet<>();

    BaseHarmCheck(Runner base, BaseKnowledge baseBugs, Stop stop) {
        this.base = base;
        this.baseBugs = baseBugs;
        this.stop = stop;
    }

    /**
     * Whether a finding is harmful. Unless another timing has already shown that, this runs its programs on the base.
     */
    boolean mayHarm(Finding finding) {
        return harmfulWhenRetimed.contains(finding) || showsSecurityBug(finding);
    }

    void noteHarmfulWhenRetimed(Finding finding) {
        harmfulWhenRetimed.add(finding);
    }

    /**
     * Runs the programs on the base with each timing that {@code linux replay} would try, and records the finding if
     * one of them is harmful. After an interrupt there is no time to check, so the finding counts as harmful.
     *
     * @param log what has been tried for this finding so far. If it includes all those timings, they do not run again.
     */
    void checkUntriedTimings(Finding finding, List<Attempt> log) {
        boolean isAlreadyChecked = log.stream().anyMatch(BaseHarmCheck::hasTriedAllTimings) && !stop.shouldStop();
        if (isAlreadyChecked || !Retiming.dependsOnTiming(finding)) {
            return;
        }
        boolean isHarmful = stop.shouldStop()
                || Retiming.variants(base, finding, Retiming.DEFAULT_BUDGET)
                        .anyMatch(variant -> stop.shouldStop() || showsSecurityBug(variant));
        if (isHarmful) {
            harmfulWhenRetimed.add(finding);
        }
    }

    /**
     * Whether an entry of the log says that the other timings have run on the base, as far as the budget allowed. The
     * answer FAILS means that they have not, since the runs stop at the first timing with which the base fails.
     */
    private static boolean hasTriedAllTimings(Attempt attempt) {
        return attempt instanceof Attempt.OnBase onBase
                && onBase.question() == Question.OTHER_TIMING
                && onBase.answer() != Answer.FAILS;
    }

    /** Whether the programs of a finding crash the base, or give it a failure that could be a security bug. */
    private boolean showsSecurityBug(Finding finding) {
        Failure onBase = finding.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        if (onBase == null || onBase.kind() == Failure.Kind.LEAK) {
            return false;
        }
        // If the programs use a system call that the base does not have, wrong results on the base are to be expected,
        // and show no bug.
        return onBase.includesCrashOrBreach()
                || (onBase.mayBeSecurityBug() && !baseBugs.baseLacksAFeatureFor(base, finding));
    }
}
