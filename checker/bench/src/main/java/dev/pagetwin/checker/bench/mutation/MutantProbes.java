package dev.pagetwin.checker.bench.mutation;

import java.util.BitSet;

/**
 * The methods that instrumented code calls. They record where a mutant would differ, and stop a runaway without a
 * clock.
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

        /** The cost beyond which a mutant has run away, if this is the cost without it. */
        Cost limit() {
            return new Cost(2_000_000 + 20 * work, 20_000_000 + 4 * elements);
        }
    }

    static void limitTo(Cost limit) {
        workLeft = limit.work();
        elementsLeft = limit.elements();
    }

    static Cost spentOf(Cost limit) {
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

    public static void work() {
        if (--workLeft < 0) {
            stop();
        }
    }

    public static void allocate(int length) {
        elementsLeft -= Math.max(0, length);
        if (elementsLeft < 0) {
            stop();
        }
    }

    private static void stop() {
        throw new AssertionError("the mutant has run away");
    }

    public static void differs(int mutant) {
        hit(mutant, true);
    }

    public static void differsIfEqual(int left, int right, int mutant) {
        hit(mutant, left == right);
    }

    public static void differsIfUnequal(int left, int right, int mutant) {
        hit(mutant, left != right);
    }

    public static void differsIfNotNull(Object value, int mutant) {
        hit(mutant, value != null);
    }

    private static void hit(int mutant, boolean differs) {
        reached[mutant] = true;
        differing[mutant] |= differs;
    }
}
