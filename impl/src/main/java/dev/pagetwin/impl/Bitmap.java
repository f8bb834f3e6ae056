package dev.pagetwin.impl;

import java.util.BitSet;

/** A set of numbers, with a second bitmap over its words. A {@link BitSet} alone searches every word in a gap. */
public final class Bitmap {
    public static final int NONE = -1;

    private final Thresholds thresholds;
    private final int shift;
    private final long[] words;
    private final BitSet usedWords = new BitSet();

    public Bitmap(int size, Thresholds thresholds) {
        this.thresholds = thresholds;
        shift = thresholds.log2Of(Threshold.BITMAP_WORD);
        words = new long[(size >> shift) + 1];
    }

    public void add(int number) {
        if (words[number >> shift] == 0) {
            usedWords.set(number >> shift);
        }
        words[number >> shift] |= bitOf(number);
    }

    public void remove(int number) {
        words[number >> shift] &= ~bitOf(number);
        if (words[number >> shift] == 0) {
            usedWords.clear(number >> shift);
        }
    }

    /** The first member from {@code from} on, or NONE. */
    public int next(int from) {
        int word = from >> shift;
        long bits = words[word] & -bitOf(from);
        if (thresholds.reach(Threshold.BITMAP_WORD, /* isAbove= */ bits == 0)) {
            word = usedWords.nextSetBit(word + 1);
            if (word < 0) {
                return NONE;
            }
            bits = words[word];
        }
        return (word << shift) + Long.numberOfTrailingZeros(bits);
    }

    private long bitOf(int number) {
        return 1L << (number & (1 << shift) - 1);
    }
}
