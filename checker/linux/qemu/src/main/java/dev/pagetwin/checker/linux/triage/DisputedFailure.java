package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.List;

/**
 * A failure that the patched kernel has shown and the base (the kernel without the patch) so far has not. The record
 * holds what the stages of a {@link BaseInquiry} share, and tells whether another run has shown the same failure.
 *
 * @param kernel the features of the patched kernel
 * @param finding the failure, with its programs
 * @param trimmed the finding without the calls after its failure
 * @param leakReadings how often the leak counters are read in a run of a variant; 0 if the failure needs no leak check
 */
record DisputedFailure(
        Runner patched,
        Runner base,
        Capabilities kernel,
        BaseKnowledge baseBugs,
        Finding finding,
        Finding trimmed,
        int leakReadings) {
    /** The longest program that gets exhaustive sweeps. Their cost grows with the square of the number of calls. */
    private static final int MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS = 24;

    static DisputedFailure of(
            Runner patched, Runner base, Capabilities kernel, BaseKnowledge baseBugs, Finding finding) {
        Finding trimmed = finding.withoutCallsAfterFailure();
        int leakReadings = trimmed.leakReadingsNeededOn(patched);
        return new DisputedFailure(patched, base, kernel, baseBugs, finding, trimmed, leakReadings);
    }

    boolean isLeak() {
        return finding.failure().kind() == Failure.Kind.LEAK;
    }

    /**
     * Whether the failure could be a security bug, and resembles a known bug of the base. Its program might then work
     * against released kernels. So it is kept private, unless exhaustive sweeps fail to find it on the base.
     */
    boolean resemblesSecurityBugOfBase() {
        return finding.failure().mayBeSecurityBug() && baseBugs.hasBugResembling(finding);
    }

    /** Whether only exhaustive sweeps can let the failure be published, and the program is short enough for them. */
    boolean deservesExhaustiveSweeps() {
        return resemblesSecurityBugOfBase() && trimmed.program().calls().size() <= MAX_CALLS_FOR_EXHAUSTIVE_SWEEPS;
    }

    /** For a leak, whether both kernels leak exactly the recorded amount in a variant. True for any other failure. */
    boolean patchAddsNoLeak(Finding variant) {
        return !isLeak() || (showsAgain(base, variant) && showsAgain(patched, variant));
    }

    /** Whether a kernel has the failure in a variant. A leak of another size is another leak. */
    boolean showsAgain(Runner runner, Finding variant) {
        return containsFailure(variant.runOn(runner, leakReadings).allFailures(), variant.failure());
    }

    /**
     * Whether the failures of a run include the expected leak with the same amount, or, for any other kind of failure,
     * a failure that {@linkplain #accountsFor accounts for} it.
     */
    boolean containsFailure(List<Failure> failures, Failure expected) {
        if (isLeak()) {
            return failures.stream().anyMatch(found -> found.sameAs(expected) && found.amount() == expected.amount());
        }
        return failures.stream().anyMatch(found -> accountsFor(found, expected));
    }

    /**
     * Whether a failure of the base accounts for a failure of the patched kernel. The same check must have found
     * both, and the base must fail at the same call or earlier. If the patched kernel has crashed, the base must
     * crash as well.
     */
    static boolean accountsFor(Failure onBase, Failure withPatch) {
        return onBase.source() == withPatch.source()
                && onBase.call() <= withPatch.call()
                && (onBase.includesCrash() || !withPatch.includesCrash());
    }
}
