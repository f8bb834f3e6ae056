package dev.pagetwin.checker.bench.mutation;

import java.util.BitSet;

/**
 * The methods that {@link ProbeWriter}'s probes call. A {@code differs} method records whether a mutant would have
 * behaved differently. {@link #work} and {@link #allocate} stop a mutant at a cost limit, which unlike a timeout gives
 * the same result on every machine.
 */
public final class MutantProbes {
    private static boolean[] reached = {};

    private static boolean[] differing = {};

    // Negative once the limit is exceeded.
    private static long workLeft = Long.MAX_VALUE;
    private static long elementsLeft = Long.MAX_VALUE;

    private MutantProbes() {}

    /**
     * The cost of a test, counting only the package that is mutated.
     *
     * @param work the number of method calls and loop iterations
     * @param elements the total length of the one-dimensional arrays made by {@code new} or {@code Arrays.copyOf}
     */
    record Cost(long work, long elements) {
        static final Cost UNLIMITED = new Cost(Long.MAX_VALUE, Long.MAX_VALUE);

        /** A generous limit, given this cost on the original code. */
        Cost limitForMutant() {
            return new Cost(2_000_000 + 20 * work, 20_000_000 + 4 * elements);
        }
    }

    static void limitTo(Cost limit) {
        workLeft = limit.work();
        elementsLeft = limit.elements();
    }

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

    static BitSet reached() {
        return bits(reached);
    }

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

    /** Called at the instruction of a mutant that may behave differently whatever the operands are. */
    public static void differs(int mutant) {
        recordHit(mutant, /* differs= */ true);
    }

    /** For a mutant that changes {@code <} to {@code <=}, or the like. */
    public static void differsIfEqual(int left, int right, int mutant) {
        recordHit(mutant, left == right);
    }

    /** For a mutant that returns a constant in place of the original result. */
    public static void differsIfUnequal(int originalResult, int mutantResult, int mutant) {
        recordHit(mutant, originalResult != mutantResult);
    }

    public static void differsIfNotNull(Object value, int mutant) {
        recordHit(mutant, value != null);
    }

    private static void recordHit(int mutant, boolean differs) {
        reached[mutant] = true;
        differing[mutant] |= differs;
    }
}
