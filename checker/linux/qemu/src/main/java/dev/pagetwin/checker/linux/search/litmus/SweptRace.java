package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import java.util.stream.IntStream;

/** A variant of a case with {@code delay=*}, and the moments at which its call can be preempted. */
record SweptRace(Litmus.Case testCase, Variant variant, PreemptionPoints points) {
    /** How many further instructions are tried by default, if all shared accesses are known. */
    private static final int SAMPLE = 25;

    /** How many are tried if some accesses are not known. */
    private static final int BLIND_SAMPLE = 500;

    /** The delays that hit shared accesses and unlocks. */
    IntStream likelyDelays() {
        return points.first();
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
