package dev.pagetwin.checker.litmus;

import java.util.EnumSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Claim} that the runs break, or leave undecided. {@code message} follows the claim's text. {@code run} is
 * null unless the cause is {@link Cause#BROKEN}, a single run shows it, and the claim is no {@code assume}.
 */
public record UnmetClaim(
        Litmus test,
        Claim claim,
        Cause cause,
        String message,
        @Nullable BreakingRun run) {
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

    public UnmetClaim asBrokenOnlyInGap() {
        return new UnmetClaim(test, claim, Cause.BROKEN_IN_GAP, message + ", where pagetwin's model has a gap", null);
    }
}
