package dev.pagetwin.checker.bench.mutation;

import java.util.BitSet;

/**
 * Watches the code under test during mutation testing. A mutant is a copy of that code with one instruction changed,
 * and is identified by a number. {@link ProbeWriter} inserts calls of this class's public methods into the bytecode.
 * These calls have two purposes:
 * <ul>
 *   <li>While a test runs on the original code, the {@code differs} methods record which mutants would have behaved
 *       differently. Later, the test needs to run only on those mutants.
 *   <li>{@link #work} and {@link #allocate} count the cost of a test. They stop a mutant that exceeds a limit, for
 *       example in an endless loop. Unlike a timeout, this gives the same result on every machine.
 * </ul>
 */
public final class MutantProbes {
    /** For each mutant's number: whether the instruction that it changes has run. */
    private static boolean[] reached = {};

    /** For each mutant's number: whether the changed instruction might have given another result. */
    private static boolean[] differing = {};

    // What remains of the two parts of the cost limit. A negative value means that the limit is exceeded.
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

        /** Given this cost of a test on the original code, returns a generous limit for the same test on a mutant. */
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

    /** The mutants whose changed instruction might have given another result than the original instruction did. */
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

    /** Called at the instruction of a mutant that may behave differently whatever the operands are. */
    public static void differs(int mutant) {
        recordHit(mutant, /* differs= */ true);
    }

    /** For a mutant that changes {@code <} to {@code <=}, or the like. It differs only for equal operands. */
    public static void differsIfEqual(int left, int right, int mutant) {
        recordHit(mutant, left == right);
    }

    /** For a mutant that returns a constant in place of the original result. */
    public static void differsIfUnequal(int originalResult, int mutantResult, int mutant) {
        recordHit(mutant, originalResult != mutantResult);
    }

    /** For a mutant that returns null where the original code returns {@code value}. */
    public static void differsIfNotNull(Object value, int mutant) {
        recordHit(mutant, value != null);
    }

    private static void recordHit(int mutant, boolean differs) {
        reached[mutant] = true;
        differing[mutant] |= differs;
    }
}
