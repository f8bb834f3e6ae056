package dev.pagetwin.checker.litmus;

import java.util.EnumSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Claim} that the runs of a litmus test break, or leave undecided.
 *
 * @param message follows the claim's text, as in "does not hold for n=2"
 * @param run a run that breaks the claim, if the cause is {@link Cause#BROKEN} and a single run can show that. Always
 *     null for an {@code assume} claim
 */
public record UnmetClaim(
        Litmus test,
        Claim claim,
        Cause cause,
        String message,
        @Nullable BreakingRun run) {
    /** What the runs have shown. */
    public enum Cause {
        BROKEN,
        BROKEN_ON_BASE_TOO,
        /** An {@code exists} has no witness, but {@code any} has left out calls that cannot run. */
        WITNESS_LEFT_OUT,
        /** The claim is broken only in cases where a kernel shows an outcome that the model forbids. */
        BROKEN_IN_GAP,
        CASES_SKIPPED,
        /** The model never knows a fact of the claim in this test. */
        FACT_LACKING,
        /** The model or the kernel does not know a fact of the claim in some run. */
        FACT_UNKNOWN,
        RUNS_MISSING
    }

    /** Whether the claim does not hold for the runs that were made, whoever is to blame. */
    public boolean isBroken() {
        return EnumSet.range(Cause.BROKEN, Cause.BROKEN_IN_GAP).contains(cause);
    }

    public boolean isAssumption() {
        return claim.kind() == Claim.Kind.ASSUME;
    }

    /** This broken claim, once it is known to be broken only in a gap of the model. */
    public UnmetClaim asBrokenOnlyInGap() {
        return new UnmetClaim(test, claim, Cause.BROKEN_IN_GAP, message + ", where pagetwin's model has a gap", null);
    }
}
