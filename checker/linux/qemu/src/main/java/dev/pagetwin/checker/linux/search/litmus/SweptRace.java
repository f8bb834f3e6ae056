package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import java.util.stream.IntStream;

/**
 * One race of a litmus test with {@code delay=*}, and the delays with which the {@link Sweep} runs it. The
 * <em>likely</em> delays preempt the call at an access to shared kernel memory or at an unlock. The <em>other</em>
 * delays preempt it at the remaining instructions.
 */
record SweptRace(Litmus.Case testCase, Variant variant, PreemptionPoints points) {
    /** How many of the other delays are tried by default, if all shared accesses are known. */
    private static final int SAMPLE_IF_ACCESSES_KNOWN = 25;

    /** How many are tried if some accesses are not known. */
    private static final int SAMPLE_IF_ACCESSES_UNKNOWN = 500;

    /** The steps that the likely delays may cost by default. Trying all those of a reclaim would take far too long. */
    private static final int BUDGET_STEPS = 20_000;

    /** The delays that hit shared accesses and unlocks. Unless {@code exhaustive}, those that fit in the budget. */
    IntStream likelyDelays(boolean exhaustive) {
        int[] delays = points.likelyDelays().toArray();
        int count = exhaustive ? delays.length : Math.min(delays.length, affordableRuns());
        // The sample is spread evenly, and keeps the call's start and its end.
        long lastIndex = delays.length - 1L;
        int gaps = Math.max(1, count - 1);
        return IntStream.range(0, count).map(i -> delays[(int) (i * lastIndex / gaps)]);
    }

    /**
     * Returns how many runs fit into the budget. There is a minimum, since a call may seem long only because it sleeps,
     * which costs nothing.
     */
    private int affordableRuns() {
        int stepsPerRun = 1 + points.end() / SearchBudget.STEP_INSTRUCTIONS;
        return Math.max(SAMPLE_IF_ACCESSES_UNKNOWN, BUDGET_STEPS / stepsPerRun);
    }

    /** The other delays if {@code exhaustive}, and else a sample of them. */
    IntStream otherDelays(boolean exhaustive) {
        return points.otherDelays(exhaustive ? Integer.MAX_VALUE : sampleSize());
    }

    boolean sampleHasEveryInstruction() {
        return points.end() <= sampleSize();
    }

    private int sampleSize() {
        return points.complete() ? SAMPLE_IF_ACCESSES_KNOWN : SAMPLE_IF_ACCESSES_UNKNOWN;
    }
}
