package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An append-only list of records of a few longs, in segments, so that it grows without copying all of it. No record
 * spans two segments. A record of variable length starts with the number of its further words.
 */
final class SegmentedRecords {
    private static final int MIN_SEGMENT_WORDS = 16;
    private static final long[] NO_WORDS = {};

    /** In longs, or {@link Model#VARIABLE}. */
    private final int recordWords;

    private final int maxSegmentWords;

    private final List<Segment> segments = new ArrayList<>();

    /** In an empty list, a placeholder that is not in {@link #segments}. */
    private Segment last;

    private long totalRecordCount;

    static final class Segment {
        private final long firstRecordIndex;
        private long[] words;
        private int used;
        private int recordCount;

        private Segment(long firstRecordIndex, long[] words) {
            this.firstRecordIndex = firstRecordIndex;
            this.words = words;
        }

        long firstRecordIndex() {
            return firstRecordIndex;
        }

        int recordCount() {
            return recordCount;
        }

        /** Only the first {@link #used} words are valid. */
        long[] words() {
            return words;
        }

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

    private int offsetOfNextRecord(long[] words, int at) {
        return recordWords == Model.VARIABLE ? at + (int) words[at] + 1 : at + recordWords;
    }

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

    final class Cursor {
        private int segmentIndex = -1;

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

        long word(int index) {
            return words[offset + index];
        }

        /** Cuts the record to the other list's record length. */
        void copyTo(SegmentedRecords other) {
            other.addFrom(words, offset);
        }
    }
}
