package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import java.util.stream.IntStream;

/** A race with {@code delay=*}. Its likely delays are at shared accesses and unlocks, and the others elsewhere. */
record SweptRace(Litmus.Case testCase, Variant variant, PreemptionPoints points) {
    private static final int SAMPLE_IF_ACCESSES_KNOWN = 25;

    private static final int SAMPLE_IF_ACCESSES_UNKNOWN = 500;

    /** Trying all likely delays of a reclaim would take far too long. */
    private static final int BUDGET_STEPS = 20_000;

    IntStream likelyDelays(boolean exhaustive) {
        int[] delays = points.likelyDelays().toArray();
        int count = exhaustive ? delays.length : Math.min(delays.length, affordableRuns());
        // The sample is spread evenly, and keeps the call's start and its end.
        long lastIndex = delays.length - 1L;
        int gaps = Math.max(1, count - 1);
        return IntStream.range(0, count).map(i -> delays[(int) (i * lastIndex / gaps)]);
    }

    /** There is a minimum, since a call may seem long only because it sleeps, which costs nothing. */
    private int affordableRuns() {
        int stepsPerRun = 1 + points.end() / SearchBudget.STEP_INSTRUCTIONS;
        return Math.max(SAMPLE_IF_ACCESSES_UNKNOWN, BUDGET_STEPS / stepsPerRun);
    }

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
