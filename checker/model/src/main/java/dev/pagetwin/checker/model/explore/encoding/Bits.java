package dev.pagetwin.checker.model.explore.encoding;

import java.util.Arrays;

/** A growable string of bits. Bit i is bit {@code i % 64} of word {@code i / 64}. */
public class Bits {
    public static final int BITS_PER_WORD = 64;

    private static final int WORD_SHIFT = 6;

    private static final int BIT_IN_WORD_MASK = BITS_PER_WORD - 1;

    // Odd multipliers with well-mixed bits, for the hash.
    private static final long LENGTH_MULTIPLIER = 0xD1B54A32D192ED03L;
    private static final long WORD_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private long[] words = new long[8];

    /**
     * The word being filled. {@link #put} overwrites its place in {@link #words}, so {@link #clear} need not zero the
     * array.
     */
    private long lastWord;

    private int length;
    private int readPosition;

    static int bitsNeededFor(int values) {
        return 32 - Integer.numberOfLeadingZeros(values - 1);
    }

    public void clear() {
        lastWord = 0;
        length = 0;
        readPosition = 0;
    }

    /** Appends a value of {@code width} bits, at most 64. Its higher bits must be 0. */
    public final void put(long value, int width) {
        int start = length;
        int usedInWord = start & BIT_IN_WORD_MASK;
        lastWord |= value << usedInWord;
        words[start >> WORD_SHIFT] = lastWord;
        length = start + width;
        if (usedInWord + width >= BITS_PER_WORD) {
            beginWord(value, usedInWord);
        }
    }

    private void beginWord(long value, int used) {
        if (length >> WORD_SHIFT == words.length) {
            words = Arrays.copyOf(words, 2 * words.length);
        }
        // If the value began a word, nothing is left over. That needs a test, since Java's x >>> 64 is x, not 0.
        lastWord = used == 0 ? 0 : value >>> (BITS_PER_WORD - used);
        words[length >> WORD_SHIFT] = lastWord;
    }

    /** Throws if the value is too wide, since two states could otherwise get the same encoding. */
    final void putChecked(int value, int width) {
        boolean hasHigherBits = value >>> width != 0;
        if (hasHigherBits) {
            throw new IllegalStateException("a value exceeds its encoding");
        }
        put(value, width);
    }

    final void putRange(Bits other, int from, int to) {
        for (int i = from; i < to; i += BITS_PER_WORD) {
            int width = Math.min(BITS_PER_WORD, to - i);
            put(other.bitsAt(i, width), width);
        }
    }

    void load(long[] from, int start, int count) {
        if (words.length < count) {
            words = new long[count];
        }
        System.arraycopy(from, start, words, 0, count);
        length = BITS_PER_WORD * count;
        readPosition = 0;
    }

    /** Reads the next {@code width} bits, at most 32. */
    int read(int width) {
        int value = (int) bitsAt(readPosition, width);
        readPosition += width;
        return value;
    }

    private long bitsAt(int from, int width) {
        if (width == 0) {
            return 0;
        }
        int word = from >> WORD_SHIFT;
        int shift = from & BIT_IN_WORD_MASK;
        long value = words[word] >>> shift;
        boolean continuesInNextWord = shift + width > BITS_PER_WORD;
        boolean hasNextWord = word + 1 < words.length;
        if (continuesInNextWord && hasNextWord) {
            value |= words[word + 1] << (BITS_PER_WORD - shift);
        }
        long lowBitsMask = -1L >>> (BITS_PER_WORD - width);
        return value & lowBitsMask;
    }

    /** The length in bits. */
    final int length() {
        return length;
    }

    int wordsRead() {
        return (readPosition + BITS_PER_WORD - 1) >> WORD_SHIFT;
    }

    /** Padding bits are 0. */
    public int wordCount() {
        return (length + BITS_PER_WORD - 1) >> WORD_SHIFT;
    }

    /** The backing array. The first {@link #wordCount()} elements are valid. */
    public long[] array() {
        return words;
    }

    boolean sortsBefore(Bits other) {
        int common = Math.min(wordCount(), other.wordCount());
        int firstDifference = Arrays.mismatch(words, 0, common, other.words, 0, common);
        return firstDifference < 0
                ? wordCount() < other.wordCount()
                : words[firstDifference] < other.words[firstDifference];
    }

    long hash() {
        // The plain length is small, so XOR with a small first word could give different strings one hash.
        long hash = length * LENGTH_MULTIPLIER;
        for (int i = 0; i < wordCount(); i++) {
            hash = (hash ^ words[i]) * WORD_MULTIPLIER;
            hash ^= hash >>> 29;
        }
        return hash;
    }
}
