package dev.pagetwin.checker.bench.mutation;

import java.util.BitSet;

/**
 * The methods that {@link ProbeWriter} makes the code under test call. They have two jobs:
 * <ul>
 *   <li>While a test runs on the original code, they record for each mutant whether its instruction is reached, and
 *       whether the mutant would behave differently there. A mutant then needs only the tests in which it differs.
 *   <li>They count the work and the allocations, and stop a mutant that exceeds its limit (a runaway), such as one with
 *       an endless loop. Unlike a timeout, this gives the same result on every machine.
 * </ul>
 */
public final class MutantProbes {
    private static boolean[] reached = {};
    private static boolean[] differing = {};
    private static long workLeft = Long.MAX_VALUE;
    private static long elementsLeft = Long.MAX_VALUE;

    private MutantProbes() {}

    /**
     * The cost of a test in the mutated package.
     *
     * @param work calls and loop iterations
     * @param elements the total length of new arrays
     */
    record Cost(long work, long elements) {
        static final Cost UNLIMITED = new Cost(Long.MAX_VALUE, Long.MAX_VALUE);

        /**
         * Returns a generous limit for running a test on a mutant. This object is the test's cost on the original code.
         */
        Cost limitForMutant() {
            return new Cost(2_000_000 + 20 * work, 20_000_000 + 4 * elements);
        }
    }

    static void limitTo(Cost limit) {
        workLeft = limit.work();
        elementsLeft = limit.elements();
    }

    /** The cost so far, given the limit that was last passed to {@link #limitTo}. */
    static Cost costSoFar(Cost limit) {
        return new Cost(limit.work() - workLeft, limit.elements() - elementsLeft);
    }

    static boolean exceededLimit() {
        return workLeft < 0 || elementsLeft < 0;
    }

    static void startRecording(int mutants) {
        reached = new boolean[mutants];
        differing = new boolean[mutants];
    }

    /** The mutants whose instruction has run. */
    static BitSet reached() {
        return bits(reached);
    }

    /** The mutants whose instruction has run with values for which they may differ. */
    static BitSet differing() {
        return bits(differing);
    }

    private static BitSet bits(boolean[] flags) {
        BitSet bits = new BitSet();
        for (int index = 0; index < flags.length; index++) {
            if (flags[index]) {
                bits.set(index);
            }
        }
        return bits;
    }

    /** Counts one method call or loop iteration. */
    public static void work() {
        if (--workLeft < 0) {
            stop();
        }
    }

    /** Counts a new array. */
    public static void allocate(int length) {
        elementsLeft -= Math.max(0, length);
        if (elementsLeft < 0) {
            stop();
        }
    }

    private static void stop() {
        throw new AssertionError("the mutant has run away");
    }

    /** Records a mutant that may differ whenever it is reached. The next three methods also look at the operands. */
    public static void differs(int mutant) {
        recordHit(mutant, /* differs= */ true);
    }

    public static void differsIfEqual(int left, int right, int mutant) {
        recordHit(mutant, left == right);
    }

    public static void differsIfUnequal(int left, int right, int mutant) {
        recordHit(mutant, left != right);
    }

    public static void differsIfNotNull(Object value, int mutant) {
        recordHit(mutant, value != null);
    }

    private static void recordHit(int mutant, boolean differs) {
        reached[mutant] = true;
        differing[mutant] |= differs;
    }
}
