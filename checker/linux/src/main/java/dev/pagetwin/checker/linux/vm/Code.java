package dev.pagetwin.checker.linux.vm;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * Some kernel instructions, numbered as by {@link Trace#instruction}. It does not depend on where interrupts have cut
 * blocks. Immutable, and without {@code equals}.
 *
 * @param bounds the first instruction of each run and the one after its last, ascending
 */
public record Code(int[] bounds) {
    public static final Code NONE = new Code(new int[0]);

    /** Each range has its start in the upper half, and its end in the lower. The array is sorted in place. */
    static Code of(long[] ranges) {
        Arrays.sort(ranges);
        int[] bounds = new int[2 * ranges.length];
        int count = 0;
        for (long range : ranges) {
            int start = (int) (range >>> Integer.SIZE);
            if (count > 0 && start <= bounds[count - 1]) {
                bounds[count - 1] = Math.max(bounds[count - 1], (int) range);
            } else if (start < (int) range) {
                bounds[count++] = start;
                bounds[count++] = (int) range;
            }
        }
        return new Code(Arrays.copyOf(bounds, count));
    }

    public static Code of(BitSet instructions) {
        IntStream.Builder bounds = IntStream.builder();
        for (int end = 0, start; (start = instructions.nextSetBit(end)) >= 0; ) {
            end = instructions.nextClearBit(start);
            bounds.add(start).add(end);
        }
        return new Code(bounds.build().toArray());
    }

    public boolean isEmpty() {
        return bounds.length == 0;
    }

    /** The intersection. It is fast if the other has few runs. */
    public Code within(Code other) {
        int[] both = new int[8];
        int count = 0;
        for (int j = 0; j < other.bounds.length; j += 2) {
            int at = Arrays.binarySearch(bounds, other.bounds[j]);
            for (int i = (at < 0 ? ~at : at + 1) & -2; i < bounds.length && bounds[i] < other.bounds[j + 1]; i += 2) {
                both = count < both.length ? both : Arrays.copyOf(both, 2 * count);
                both[count++] = Math.max(bounds[i], other.bounds[j]);
                both[count++] = Math.min(bounds[i + 1], other.bounds[j + 1]);
            }
        }
        return new Code(Arrays.copyOf(both, count));
    }

    /** Adds these instructions to a set, and returns whether one was new there. */
    public boolean addTo(BitSet known) {
        boolean added = false;
        for (int i = 0; i < bounds.length; i += 2) {
            if (known.nextClearBit(bounds[i]) < bounds[i + 1]) {
                known.set(bounds[i], bounds[i + 1]);
                added = true;
            }
        }
        return added;
    }

    /** How many of its runs have an instruction that is not known. */
    public int missingIn(BitSet known) {
        int count = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            count += known.nextClearBit(bounds[i]) < bounds[i + 1] ? 1 : 0;
        }
        return count;
    }

    /** A hash that is 0 only for no instructions. */
    public int path() {
        return isEmpty() ? 0 : Arrays.hashCode(bounds) << 1 | 1;
    }
}
