package dev.pagetwin.checker.model.search.pair;

import java.util.Arrays;

/** A string of bits, written at its end or read from its start. */
class Bits {
    /** The bits of a word. */
    static final int WORD = 64;

    private long[] words = new long[8];
    private int length;
    private int at;

    /** The number of bits needed for the range [0, values). */
    static int width(int values) {
        return 32 - Integer.numberOfLeadingZeros(values - 1);
    }

    /** Resets the string for writing. */
    void clear() {
        words[0] = 0;
        length = 0;
        at = 0;
    }

    /** Appends the lowest n bits, at most 64; the others must be 0. */
    void put(long value, int n) {
        int word = length >> 6;
        int shift = length & 63;
        if (word + 2 > words.length) {
            words = Arrays.copyOf(words, 2 * words.length);
        }
        // The first write to a word overwrites its stale contents.
        words[word] = shift == 0 ? value : words[word] | value << shift;
        if (shift + n > WORD) {
            words[word + 1] = value >>> WORD - shift;
        }
        length += n;
    }

    /** Appends a part of another string. */
    final void put(Bits other, int from, int to) {
        for (int i = from; i < to; i += WORD) {
            int n = Math.min(WORD, to - i);
            put(other.bits(i, n), n);
        }
    }

    /** XORs the value into the string at bit offset {@code place}. */
    final void flip(int place, long value) {
        int shift = place & 63;
        words[place >> 6] ^= value << shift;
        if (shift > 0 && value >>> WORD - shift != 0) {
            words[(place >> 6) + 1] ^= value >>> WORD - shift;
        }
    }

    /** Replaces the contents with these words and rewinds. */
    void load(long[] from, int start, int count) {
        words = words.length < count ? new long[count] : words;
        System.arraycopy(from, start, words, 0, count);
        length = 64 * count;
        at = 0;
    }

    /** The next n bits, at most 32. */
    int get(int n) {
        int value = (int) peek(n);
        at += n;
        return value;
    }

    /** The next n bits, at most 64, without consuming them. */
    long peek(int n) {
        return bits(at, n);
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

    /** Skips n bits; a negative n moves back. */
    void skip(int n) {
        at += n;
    }

    /** Consumes {@code other} if it comes next; returns whether it did. */
    boolean skip(Bits other) {
        if (at + other.length > length) {
            return false;
        }
        for (int i = 0; i < other.length; i += WORD) {
            int n = Math.min(WORD, other.length - i);
            if (bits(at + i, n) != other.bits(i, n)) {
                return false;
            }
        }
        at += other.length;
        return true;
    }

    /** The length in bits. */
    final int length() {
        return length;
    }

    /** How many bits were read. */
    int at() {
        return at;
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
