package dev.pagetwin.checker.model.explore;

import java.util.Arrays;

/** A string of bits, written at its end or read from its start. */
class Bits {
    /** The bits of a word. */
    static final int WORD = 64;

    private long[] words = new long[8];

    /** A copy of the last, incomplete word. */
    private long tail;

    private int length;
    private int at;

    /** The number of bits needed for the range [0, values). */
    static int width(int values) {
        return 32 - Integer.numberOfLeadingZeros(values - 1);
    }

    /** Resets the string for writing. */
    void clear() {
        tail = 0;
        length = 0;
        at = 0;
    }

    /** Appends the lowest n bits, at most 64; the others must be 0. */
    final void put(long value, int n) {
        int start = length;
        tail |= value << start;
        words[start >> 6] = tail;
        length = start + n;
        if ((start & 63) + n >= WORD) {
            beginWord(value, start & 63);
        }
    }

    /** Starts the next word with the part of the value that did not fit after {@code used} bits. */
    private void beginWord(long value, int used) {
        if (length >> 6 == words.length) {
            words = Arrays.copyOf(words, 2 * words.length);
        }
        tail = used == 0 ? 0 : value >>> WORD - used;
        words[length >> 6] = tail;
    }

    /** Appends a number of n bits. One that is too large would make two states look equal. */
    final void putChecked(int value, int n) {
        if (value >>> n != 0) {
            throw new IllegalStateException("a value exceeds its encoding");
        }
        put(value, n);
    }

    /** Appends a part of another string. */
    final void put(Bits other, int from, int to) {
        for (int i = from; i < to; i += WORD) {
            int n = Math.min(WORD, to - i);
            put(other.bits(i, n), n);
        }
    }

    /** Replaces the contents with these words and rewinds. */
    void load(long[] from, int start, int count) {
        if (words.length < count) {
            words = new long[count];
        }
        System.arraycopy(from, start, words, 0, count);
        length = 64 * count;
        at = 0;
    }

    /** The next n bits, at most 32. */
    int get(int n) {
        int value = (int) bits(at, n);
        at += n;
        return value;
    }

    private long bits(int from, int n) {
        if (n == 0) {
            return 0;
        }
        int word = from >> 6;
        int shift = from & 63;
        long value = words[word] >>> shift;
        if (shift + n > WORD && word + 1 < words.length) {
            value |= words[word + 1] << WORD - shift;
        }
        return value & -1L >>> WORD - n;
    }

    /** The length in bits. */
    final int length() {
        return length;
    }

    /** How many words were read from, the last perhaps in part. */
    int wordsRead() {
        return at + 63 >> 6;
    }

    /** The length in words. Padding bits are 0. */
    int words() {
        return length + 63 >> 6;
    }

    /** The backing array. The first {@link #words()} elements are valid. */
    long[] array() {
        return words;
    }

    /** Whether this string sorts before the other, comparing words lexicographically. */
    boolean before(Bits other) {
        int common = Math.min(words(), other.words());
        int differ = Arrays.mismatch(words, 0, common, other.words, 0, common);
        return differ < 0 ? words() < other.words() : words[differ] < other.words[differ];
    }

    /** A hash of the whole string. */
    long hash() {
        // Mix the length first: unmixed, it could cancel the single small word of a short string.
        long h = length * 0xD1B54A32D192ED03L;
        for (int i = 0; i < words(); i++) {
            h = (h ^ words[i]) * 0x9E3779B97F4A7C15L;
            h ^= h >>> 29;
        }
        return h;
    }
}
