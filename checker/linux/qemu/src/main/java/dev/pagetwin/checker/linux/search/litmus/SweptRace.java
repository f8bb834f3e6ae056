package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import java.util.stream.IntStream;

/** A variant of a case with {@code delay=*}, and the moments at which its call can be preempted. */
record SweptRace(Litmus.Case testCase, Variant variant, PreemptionPoints points) {
    /** How many further instructions are tried by default, if all shared accesses are known. */
    private static final int SAMPLE = 25;

    /** How many are tried if some accesses are not known. */
    private static final int BLIND_SAMPLE = 500;

    /** The steps that the likely delays may cost by default. A reclaim has far more of them than anyone waits for. */
    private static final int BUDGET = 20_000;

    /** The delays that hit shared accesses and unlocks. Unless {@code exhaustive}, those that fit in the budget. */
    IntStream likelyDelays(boolean exhaustive) {
        int[] delays = points.first().toArray();
        int count = exhaustive ? delays.length : Math.min(delays.length, affordableRuns());
        // The sample is spread evenly, and keeps the call's start and its end.
        return IntStream.range(0, count).map(i -> delays[(int) (i * (delays.length - 1L) / Math.max(1, count - 1))]);
    }

    /** The length of a call includes its sleep, which costs nothing. So even the longest call gets some runs. */
    private int affordableRuns() {
        int stepsPerRun = 1 + points.end() / SearchBudget.STEP_INSTRUCTIONS;
        return Math.max(BLIND_SAMPLE, BUDGET / stepsPerRun);
    }

    /** The other delays if {@code exhaustive}, and else a sample of them. */
    IntStream otherDelays(boolean exhaustive) {
        return points.second(exhaustive ? Integer.MAX_VALUE : sampleSize());
    }

    boolean sampleHasEveryInstruction() {
        return points.end() <= sampleSize();
    }

    private int sampleSize() {
        return points.complete() ? SAMPLE : BLIND_SAMPLE;
    }
}
