package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import java.util.List;

/**
 * A failure that the patched kernel has shown, and the <i>base</i> (the kernel without the patch) so far has not. A
 * {@link BaseInquiry} then looks for it on the base in <i>sweeps</i>. A sweep runs many <i>variants</i>, which are
 * slightly changed copies of the failing test programs. This record holds what the sweeps share, and tells whether a
 * variant has shown the same failure.
 *
 * @param kernel the features of the patched kernel
 * @param baseBugs the bugs that the base is already known to have
 * @param finding the failure, with the programs that cause it
 * @param trimmed the same finding, with the program cut off after the failing call, unless the kernel has crashed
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
    /**
     * The longest program that gets <i>exhaustive</i> sweeps, which are meant to run to their last variant. Their cost
     * grows with the square of the number of calls.
     */
    private static final int MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS = 24;

    static DisputedFailure of(
            Runner patched, Runner base, Capabilities kernel, BaseKnowledge baseBugs, Finding finding) {
        Finding trimmed = finding.withoutCallsAfterFailure();
        int leakReadings = trimmed.leakReadingsNeededOn(patched);
        return new DisputedFailure(patched, base, kernel, baseBugs, finding, trimmed, leakReadings);
    }

    /** Records that the base has the bug too, and returns the judgement that says so. */
    Judgement excusePatch(Judgement.Rule rule) {
        baseBugs.recordBugOfBase(Signature.of(finding.failure()));
        return new Judgement.Known(finding, rule);
    }

    boolean isLeak() {
        return finding.failure().kind() == Failure.Kind.LEAK;
    }

    /**
     * Whether the failure could be a security bug, and resembles a known bug of the base. Its program might then work
     * against released kernels. So the program is published only if complete sweeps show that the base does not fail.
     */
    boolean resemblesSecurityBugOfBase() {
        return finding.failure().mayBeSecurityBug() && baseBugs.hasBugResembling(finding);
    }

    /** Whether exhaustive sweeps are both needed to publish the program, and affordable. */
    boolean deservesExhaustiveSweeps() {
        return resemblesSecurityBugOfBase() && trimmed.program().calls().size() <= MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS;
    }

    /**
     * For a leak, whether both kernels leak as much in a variant as in the original failure. True for any other
     * failure.
     */
    boolean patchAddsNoLeak(Finding variant) {
        return !isLeak() || (showsAgain(base, variant) && showsAgain(patched, variant));
    }

    /** Runs a variant on a kernel, and returns whether it has the failure, as {@link #containsFailure} defines that. */
    boolean showsAgain(Runner runner, Finding variant) {
        return containsFailure(variant.runOn(runner, leakReadings).allFailures(), variant.failure());
    }

    /**
     * Whether the failures of a run include the expected failure. A leak must be the same leak, of exactly the same
     * amount. For any other failure, it is enough that one of the failures {@linkplain #accountsFor accounts for} it.
     */
    boolean containsFailure(List<Failure> failures, Failure expected) {
        if (isLeak()) {
            return failures.stream().anyMatch(found -> found.sameAs(expected) && found.amount() == expected.amount());
        }
        return failures.stream().anyMatch(found -> accountsFor(found, expected));
    }

    /**
     * Whether a failure of the base accounts for a failure of the patched kernel, that is, may be the same bug. Both
     * must have the same source, the check that has noticed them, such as the check of observed values. The base must
     * fail at the same call or earlier. And if the patched kernel has crashed, the base must crash as well.
     */
    static boolean accountsFor(Failure onBase, Failure withPatch) {
        return onBase.source() == withPatch.source()
                && onBase.call() <= withPatch.call()
                && (onBase.includesCrashOrBreach() || !withPatch.includesCrashOrBreach());
    }
}
