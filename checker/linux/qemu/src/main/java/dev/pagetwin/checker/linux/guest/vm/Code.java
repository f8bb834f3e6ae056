package dev.pagetwin.checker.linux.guest.vm;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * An immutable set of kernel instructions, numbered as by {@link Trace#instructionNumber}. QEMU reports code in pieces
 * whose ends depend on interrupts, so they are merged into maximal runs. {@code equals} compares the array by identity.
 *
 * @param bounds the start and the exclusive end of each run, ascending: 3, 4, 5 and 9 are {@code [3, 6, 9, 10]}
 */
public record Code(int[] bounds) {
    public static final Code NONE = new Code(new int[0]);

    /** Each range has its start in the upper 32 bits, and its exclusive end in the lower. Sorts in place. */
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

    /** The intersection, which is fast if {@code other} has few runs. */
    public Code within(Code other) {
        int[] intersection = new int[8];
        int count = 0;
        for (int j = 0; j < other.bounds.length; j += 2) {
            int otherStart = other.bounds[j];
            int otherEnd = other.bounds[j + 1];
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

    /** Returns the index of the run's start in {@code bounds}. */
    private int firstRunEndingAfter(int instruction) {
        int found = Arrays.binarySearch(bounds, instruction);
        int nextBound = found < 0 ? -found - 1 : found + 1;
        // Round down to an even index, since runs start at even indices.
        return nextBound - nextBound % 2;
    }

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

    public int countRunsNotCoveredBy(BitSet known) {
        int count = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            if (hasUnknownInstruction(i, known)) {
                count++;
            }
        }
        return count;
    }

    private boolean hasUnknownInstruction(int index, BitSet known) {
        return known.nextClearBit(bounds[index]) < bounds[index + 1];
    }

    /** Only the empty set has the hash 0. */
    public int pathHash() {
        return isEmpty() ? 0 : Arrays.hashCode(bounds) << 1 | 1;
    }
}
