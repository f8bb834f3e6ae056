package dev.pagetwin.checker.linux.guest.vm;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * An immutable set of kernel instructions, such as those that one system call has executed. An instruction is
 * identified by a number that is derived from its address, so neighbours have consecutive numbers (see {@link
 * Trace#instructionNumber}).
 *
 * <p>The set is stored as maximal runs of consecutive instructions: {3, 4, 5, 9} is {@code [3, 6, 9, 10]}. QEMU reports
 * executed code in pieces, whose ends depend on interrupts. Merging the pieces gives the same array for the same set.
 * Note that {@code equals} compares the array by identity.
 *
 * @param bounds for each run, its first instruction and the instruction after its last, in ascending order
 */
public record Code(int[] bounds) {
    public static final Code NONE = new Code(new int[0]);

    /**
     * Merges ranges into a set. Each range has its start in the upper 32 bits, and its exclusive end in the lower 32.
     * The array is sorted in place.
     */
    static Code of(long[] ranges) {
        Arrays.sort(ranges);
        int[] bounds = new int[2 * ranges.length];
        int count = 0;
        for (long range : ranges) {
            int start = (int) (range >>> Integer.SIZE);
            int end = (int) range;
            boolean extendsLastRun = count > 0 && start <= bounds[count - 1];
            if (extendsLastRun) {
                bounds[count - 1] = Math.max(bounds[count - 1], end);
            } else if (start < end) {
                bounds[count++] = start;
                bounds[count++] = end;
            }
        }
        return new Code(Arrays.copyOf(bounds, count));
    }

    public static Code of(BitSet instructions) {
        IntStream.Builder bounds = IntStream.builder();
        int start = instructions.nextSetBit(0);
        while (start >= 0) {
            int end = instructions.nextClearBit(start);
            bounds.add(start).add(end);
            start = instructions.nextSetBit(end);
        }
        return new Code(bounds.build().toArray());
    }

    public boolean isEmpty() {
        return bounds.length == 0;
    }

    /** Returns the intersection of two sets, which is fast if {@code other} has few runs. */
    public Code within(Code other) {
        int[] intersection = new int[8];
        int count = 0;
        for (int j = 0; j < other.bounds.length; j += 2) {
            int otherStart = other.bounds[j];
            int otherEnd = other.bounds[j + 1];
            // Visits each run of this set that overlaps the other run.
            for (int i = firstRunEndingAfter(otherStart); i < bounds.length && bounds[i] < otherEnd; i += 2) {
                if (count == intersection.length) {
                    intersection = Arrays.copyOf(intersection, 2 * count);
                }
                intersection[count++] = Math.max(bounds[i], otherStart);
                intersection[count++] = Math.min(bounds[i + 1], otherEnd);
            }
        }
        return new Code(Arrays.copyOf(intersection, count));
    }

    /**
     * Finds the first run that contains this instruction or a later one, and returns the index of its start in
     * {@code bounds}. For {@code [3, 6, 9, 10]}, instruction 4 gives index 0, and instruction 6 gives index 2.
     */
    private int firstRunEndingAfter(int instruction) {
        int found = Arrays.binarySearch(bounds, instruction);
        // The index of the first bound above the instruction. A failed search returns -(insertion point) - 1.
        int nextBound = found < 0 ? -found - 1 : found + 1;
        // Round down to an even index, since runs start at even indices.
        return nextBound - nextBound % 2;
    }

    /** Adds these instructions to a set, and returns whether the set has grown. */
    public boolean addToAndReportGrowth(BitSet known) {
        boolean added = false;
        for (int i = 0; i < bounds.length; i += 2) {
            if (hasUnknownInstruction(i, known)) {
                known.set(bounds[i], bounds[i + 1]);
                added = true;
            }
        }
        return added;
    }

    /** Counts the runs that have an instruction outside {@code known}. */
    public int countRunsNotCoveredBy(BitSet known) {
        int count = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            if (hasUnknownInstruction(i, known)) {
                count++;
            }
        }
        return count;
    }

    /** Whether the run that starts at {@code bounds[index]} has an instruction outside {@code known}. */
    private boolean hasUnknownInstruction(int index, BitSet known) {
        return known.nextClearBit(bounds[index]) < bounds[index + 1];
    }

    /** A hash that identifies the path taken through the kernel. Only the empty set has the hash 0. */
    public int pathHash() {
        // Setting the lowest bit keeps the hash from being 0.
        return isEmpty() ? 0 : Arrays.hashCode(bounds) << 1 | 1;
    }
}
