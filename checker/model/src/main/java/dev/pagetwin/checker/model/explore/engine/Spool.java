package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An append-only list of records of words, in segments. No record spans two segments. */
final class Spool {
    private static final int SMALL = 16;
    private static final long[] NONE = {};

    private final int recordWords;
    private final int segmentWords;
    private final List<Segment> segments = new ArrayList<>();
    private Segment last;
    private long records;

    /** Consecutive records; a chunk of work. */
    static final class Segment {
        private final long first;
        private long[] words;
        private int used;
        private int records;

        private Segment(long first, long[] words) {
            this.first = first;
            this.words = words;
        }

        /** The number of its first record. */
        long first() {
            return first;
        }

        int records() {
            return records;
        }

        int used() {
            return used;
        }

        /** The backing array. Only the first {@link #used} words are valid. */
        long[] words() {
            return words;
        }

        /** The valid words, without spare capacity. */
        long[] trimmed() {
            return used == words.length ? words : Arrays.copyOf(words, used);
        }
    }

    /** @param recordWords the record length, or {@link Model#VARIABLE} for length-prefixed records */
    Spool(int recordWords, int segmentWords) {
        this.recordWords = recordWords;
        this.segmentWords = segmentWords;

        this.last = new Segment(0, NONE);
    }

    List<Segment> segments() {
        return segments;
    }

    /** Appends the record at offset {@code from}, which must be length-prefixed if lengths vary. */
    void addFrom(long[] words, int from) {
        int length = recordWords == Model.VARIABLE ? (int) words[from] + 1 : recordWords;
        Segment s = last;
        if (s.used + length > s.words.length) {
            s = space(length);
        }
        System.arraycopy(words, from, s.words, s.used, length);
        s.used += length;
        s.records++;
        records++;
    }

    /** The offset of the record that follows the one at {@code at}. */
    int after(long[] words, int at) {
        return recordWords == Model.VARIABLE ? at + (int) words[at] + 1 : at + recordWords;
    }

    private Segment space(int length) {
        int want = last.used + length;
        if (last.words.length == 0 || want > segmentWords) {
            last = new Segment(records, new long[Math.max(length, SMALL)]);
            segments.add(last);

        } else {
            int size = Math.min(segmentWords, Math.max(want, 2 * last.words.length));

            last.words = Arrays.copyOf(last.words, size);
        }
        return last;
    }
}
