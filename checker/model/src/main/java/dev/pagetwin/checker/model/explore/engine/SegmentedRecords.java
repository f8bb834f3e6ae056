package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An append-only list of records, each a few longs, such as encoded states. The records are packed into segments of
 * limited size, so that the list grows without copying all of it. No record spans two segments.
 *
 * <p>Records have either one fixed length, or each starts with a word that gives the length of the rest.
 */
final class SegmentedRecords {
    private static final int MIN_SEGMENT_WORDS = 16;
    private static final long[] NONE = {};

    private final int recordWords;
    private final int segmentWords;
    private final List<Segment> segments = new ArrayList<>();
    private Segment last;
    private long records;

    /** Consecutive records in one array. A segment of the frontier becomes a chunk, the unit of expansion. */
    static final class Segment {
        private final long firstRecordIndex;
        private long[] words;
        private int used;
        private int recordCount;

        private Segment(long first, long[] words) {
            this.firstRecordIndex = first;
            this.words = words;
        }

        /** The index of the segment's first record in the whole list. */
        long firstRecordIndex() {
            return firstRecordIndex;
        }

        int recordCount() {
            return recordCount;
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
    SegmentedRecords(int recordWords, int segmentWords) {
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
        Segment segment = last;
        if (segment.used + length > segment.words.length) {
            segment = makeRoom(length);
        }
        System.arraycopy(words, from, segment.words, segment.used, length);
        segment.used += length;
        segment.recordCount++;
        records++;
    }

    /** The offset of the record that follows the one at {@code at}. */
    int offsetOfNextRecord(long[] words, int at) {
        return recordWords == Model.VARIABLE ? at + (int) words[at] + 1 : at + recordWords;
    }

    /** Returns a segment with room for so many more words: the last one enlarged or, if that is full, a new one. */
    private Segment makeRoom(int length) {
        int neededWords = last.used + length;
        if (last.words.length == 0 || neededWords > segmentWords) {
            last = new Segment(records, new long[Math.max(length, MIN_SEGMENT_WORDS)]);
            segments.add(last);
        } else {
            int size = Math.min(segmentWords, Math.max(neededWords, 2 * last.words.length));
            last.words = Arrays.copyOf(last.words, size);
        }
        return last;
    }
}
