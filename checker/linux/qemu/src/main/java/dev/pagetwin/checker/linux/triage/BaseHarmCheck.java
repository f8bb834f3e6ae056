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
 * Finds out whether a {@link Finding} is safe to publish. It is <i>harmful</i> if its programs show a possible security
 * bug of the base: they might work against released kernels, and must stay private. Even programs that fail harmlessly
 * on the patched kernel may crash the base. {@code linux replay} tries other timings, so those must be harmless too.
 */
final class BaseHarmCheck {
    private final Runner base;
    private final BaseKnowledge baseBugs;
    private final Stop stop;

    private final Set<Finding> harmfulWhenRetimed = new HashSet<>();

    BaseHarmCheck(Runner base, BaseKnowledge baseBugs, Stop stop) {
        this.base = base;
        this.baseBugs = baseBugs;
        this.stop = stop;
    }

    boolean mayHarm(Finding finding) {
        return harmfulWhenRetimed.contains(finding) || showsSecurityBug(finding);
    }

    void noteHarmfulWhenRetimed(Finding finding) {
        harmfulWhenRetimed.add(finding);
    }

    /**
     * Tries the timings of {@code linux replay} that {@code log} lacks. After an interrupt there is no time to check,
     * so the finding counts as harmful.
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

    /** FAILS means that not all have run, since the runs stop at the first timing with which the base fails. */
    private static boolean hasTriedAllTimings(Attempt attempt) {
        return attempt instanceof Attempt.OnBase onBase
                && onBase.question() == Question.OTHER_TIMING
                && onBase.answer() != Answer.FAILS;
    }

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
