package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An append-only list of records, each a few longs, such as encoded states. The records are packed into segments of
 * limited size, so that the list grows without copying all of it. No record spans two segments.
 *
 * <p>Either all records have the same length, or each record starts with a word that says how many more words it has.
 */
final class SegmentedRecords {
    private static final int MIN_SEGMENT_WORDS = 16;
    private static final long[] NO_WORDS = {};

    /** The length of a record in longs, or {@link Model#VARIABLE} if each record starts with its length. */
    private final int recordWords;

    /** The length in longs up to which a segment may grow. */
    private final int maxSegmentWords;

    private final List<Segment> segments = new ArrayList<>();

    /** The segment that is being filled. In an empty list it is a placeholder that is not in {@link #segments}. */
    private Segment last;

    private long totalRecordCount;

    /** Consecutive records in one array. */
    static final class Segment {
        private final long firstRecordIndex;
        private long[] words;
        private int used;
        private int recordCount;

        private Segment(long firstRecordIndex, long[] words) {
            this.firstRecordIndex = firstRecordIndex;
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

    SegmentedRecords(int recordWords, int maxSegmentWords) {
        this.recordWords = recordWords;
        this.maxSegmentWords = maxSegmentWords;
        this.last = new Segment(/* firstRecordIndex= */ 0, NO_WORDS);
    }

    List<Segment> segments() {
        return segments;
    }

    /** Appends a copy of the record that starts at {@code words[from]}. */
    void addFrom(long[] words, int from) {
        int length = recordWords == Model.VARIABLE ? (int) words[from] + 1 : recordWords;
        Segment segment = last;
        if (segment.used + length > segment.words.length) {
            segment = makeRoom(length);
        }
        System.arraycopy(words, from, segment.words, segment.used, length);
        segment.used += length;
        segment.recordCount++;
        totalRecordCount++;
    }

    /** The offset of the record that follows the one at {@code at}. */
    private int offsetOfNextRecord(long[] words, int at) {
        return recordWords == Model.VARIABLE ? at + (int) words[at] + 1 : at + recordWords;
    }

    /** Makes room for {@code length} more words, by enlarging the last segment or adding one. Returns that segment. */
    private Segment makeRoom(int length) {
        int neededWords = last.used + length;
        if (segments.isEmpty() || neededWords > maxSegmentWords) {
            last = new Segment(totalRecordCount, new long[Math.max(length, MIN_SEGMENT_WORDS)]);
            segments.add(last);
        } else {
            int size = Math.min(maxSegmentWords, Math.max(neededWords, 2 * last.words.length));
            last.words = Arrays.copyOf(last.words, size);
        }
        return last;
    }

    /** A cursor that stands before the first record. */
    Cursor cursor() {
        return new Cursor();
    }

    /** Walks through the records. */
    final class Cursor {
        private int segmentIndex = -1;

        /** The number of records in the current segment that follow the current record. */
        private int recordsLeft;

        // The current record starts at words[offset].
        private long[] words = NO_WORDS;
        private int offset;

        /** Goes to the next record, which must exist. */
        void advance() {
            if (recordsLeft == 0) {
                segmentIndex++;
                Segment segment = segments.get(segmentIndex);
                words = segment.words();
                recordsLeft = segment.recordCount();
                offset = 0;
            } else {
                offset = offsetOfNextRecord(words, offset);
            }
            recordsLeft--;
        }

        /** A word of the current record. */
        long word(int index) {
            return words[offset + index];
        }

        /**
         * Appends the current record to another list, cut to that list's record length. For example, a list of one-word
         * records gets only the first word.
         */
        void copyTo(SegmentedRecords other) {
            other.addFrom(words, offset);
        }
    }
}
