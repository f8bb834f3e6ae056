package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;

/**
 * A failure that the patched kernel has shown, and the base so far has not: what the sweeps of a {@link BaseInquiry}
 * share.
 *
 * @param trimmed cut off after the failing call, unless the kernel has crashed
 * @param leakReadings how often a counter must grow in the run of a variant to count as a leak; 0 for a crash
 *     that shows without a leak check. Ignored if the failure belongs to a call
 */
record DisputedFailure(
        Runner patched,
        Runner base,
        Capabilities kernel,
        BaseKnowledge baseBugs,
        Finding finding,
        Finding trimmed,
        int leakReadings) {
    /** The cost of sweeps that run to their last variant grows with the square of the number of calls. */
    private static final int MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS = 24;

    static DisputedFailure of(
            Runner patched, Runner base, Capabilities kernel, BaseKnowledge baseBugs, Finding finding) {
        Finding trimmed = finding.withoutCallsAfterFailure();
        int leakReadings = trimmed.leakReadingsNeededOn(patched);
        return new DisputedFailure(patched, base, kernel, baseBugs, finding, trimmed, leakReadings);
    }

    Judgement excusePatch(Judgement.Rule rule) {
        baseBugs.recordBugOfBase(Signature.of(finding.failure()));
        return new Judgement.Known(finding, rule);
    }

    boolean isLeak() {
        return finding.failure().kind() == Failure.Kind.LEAK;
    }

    /**
     * If so, the program might work against released kernels, so it is published only if complete sweeps show that the
     * base does not fail.
     */
    boolean resemblesSecurityBugOfBase() {
        return finding.failure().mayBeSecurityBug() && baseBugs.hasBugResembling(finding);
    }

    /** Whether exhaustive sweeps are both needed to publish the program, and affordable. */
    boolean deservesExhaustiveSweeps() {
        return resemblesSecurityBugOfBase() && trimmed.program().calls().size() <= MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS;
    }

    /** True for any failure but a leak. */
    boolean patchAddsNoLeak(Finding variant) {
        return !isLeak() || (showsAgain(base, variant) && showsAgain(patched, variant));
    }

    boolean showsAgain(Runner runner, Finding variant) {
        return containsFailure(variant.runOn(runner, leakReadings).allFailures(), variant.failure());
    }

    /** A leak must be the same leak, of exactly the same amount. */
    boolean containsFailure(List<Failure> failures, Failure expected) {
        if (isLeak()) {
            return failures.stream().anyMatch(found -> found.sameAs(expected) && found.amount() == expected.amount());
        }
        return failures.stream().anyMatch(found -> accountsFor(found, expected));
    }

    /** Whether the base's failure may be the same bug: the same check has noticed it, no later, and it is no milder. */
    static boolean accountsFor(Failure onBase, Failure withPatch) {
        return onBase.source() == withPatch.source()
                && onBase.call() <= withPatch.call()
                && (onBase.includesCrashOrBreach() || !withPatch.includesCrashOrBreach());
    }
}
