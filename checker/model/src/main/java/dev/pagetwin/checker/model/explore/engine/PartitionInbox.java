package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.ArrivedKeys;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.util.BitSet;

/**
 * Collects the successor states that arrive for one hash partition during one search level, and keeps the first arrival
 * of each. When all have arrived, {@link SliceWorker} has it drop the states that earlier levels have visited. The rest
 * are the partition's next frontier.
 *
 * <p>For each state the inbox stores a <em>header</em>: its key, the position of its parent, and its origin (see
 * {@link SuccessorBatch#packOrigin}). The payloads (the encoded states) are stored separately, in the same order. Both
 * are kept in a {@link SegmentedRecords}, an append-only list of records.
 */
final class PartitionInbox {
    /** The size of a frontier chunk in words. Larger chunks need fewer messages, but more memory. */
    private static final int CHUNK_WORDS = 1 << 13;

    // The words of a header that follow its key.
    private static final int PARENT = 0;
    private static final int ORIGIN = 1;
    private static final int WORDS_AFTER_KEY = 2;

    private final int keyWords;

    /** Whether states have payloads. If not, each state is its own key. */
    private final boolean hasPayloads;

    /** The length of a state in the frontier, or {@link Model#VARIABLE}. */
    private final int stateWords;

    private final ArrivedKeys arrivals;
    private final SegmentedRecords headers;
    private final SegmentedRecords payloads;
    private final long[] headerBuffer;

    /** @param expectedStates an estimate of how many distinct states will arrive */
    PartitionInbox(int keyWords, int payloadWords, int expectedStates) {
        this.keyWords = keyWords;
        this.hasPayloads = payloadWords != 0;
        this.stateWords = hasPayloads ? payloadWords : keyWords;
        this.arrivals = new ArrivedKeys(keyWords, expectedStates);
        this.headerBuffer = new long[keyWords + WORDS_AFTER_KEY];
        this.headers = new SegmentedRecords(headerBuffer.length, CHUNK_WORDS);
        this.payloads = new SegmentedRecords(stateWords, CHUNK_WORDS);
    }

    /** Adds the successor whose key and payload are at these offsets of a message, unless it has arrived before. */
    void add(long[] message, int keyOffset, int payloadOffset, long hash, long parentPosition, long origin) {
        if (!arrivals.add(message, keyOffset, hash)) {
            return;
        }
        System.arraycopy(message, keyOffset, headerBuffer, 0, keyWords);
        headerBuffer[keyWords + PARENT] = parentPosition;
        headerBuffer[keyWords + ORIGIN] = origin;
        headers.addFrom(headerBuffer, 0);
        if (hasPayloads) {
            payloads.addFrom(message, payloadOffset);
        }
    }

    /**
     * Returns the states that were not visited before, in arrival order. Stores their keys, parent links and counts in
     * the next slice.
     *
     * @param partitionIndex the index of this partition within the two slices
     */
    SegmentedRecords takeUnvisited(Slice before, Slice next, int partitionIndex) {
        long[][] visitedRuns = before.visitedRuns[partitionIndex];
        // The visited keys are kept in sorted arrays, called runs. Find the arrivals that are among them, and add the
        // other arrivals as a new run.
        BitSet visited = arrivals.arrivalsFoundIn(visitedRuns);
        next.visitedRuns[partitionIndex] =
                SortedRuns.withRunAppended(visitedRuns, arrivals.sortedRunWithout(visited), keyWords);

        ParentLinks links = new ParentLinks();
        SegmentedRecords unvisited = new SegmentedRecords(stateWords, CHUNK_WORDS);
        Cursor header = new Cursor(headers);
        Cursor payload = new Cursor(payloads);
        // Without payloads the state is its key, which is the start of its header.
        Cursor state = hasPayloads ? payload : header;
        for (int arrival = 0; arrival < arrivals.size(); arrival++) {
            header.advance();
            if (hasPayloads) {
                payload.advance();
            }
            if (!visited.get(arrival)) {
                unvisited.addFrom(state.words, state.offset);
                long origin = header.word(keyWords + ORIGIN);
                links.add(header.word(keyWords + PARENT), SuccessorBatch.ordinalOf(origin));
                next.newStatesByAction[SuccessorBatch.actionOf(origin)]++;
            }
        }
        links.trim();
        next.links[partitionIndex] = links.bytes();
        return unvisited;
    }

    /** Points to one record of a {@link SegmentedRecords} after the other. Starts before the first. */
    private static final class Cursor {
        private final SegmentedRecords spool;
        private int segmentIndex = -1;

        /** The number of records in the current segment that follow the current record. */
        private int recordsLeft;

        private long[] words = {};
        private int offset;

        private Cursor(SegmentedRecords spool) {
            this.spool = spool;
        }

        private void advance() {
            if (recordsLeft == 0) {
                segmentIndex++;
                SegmentedRecords.Segment segment = spool.segments().get(segmentIndex);
                words = segment.words();
                recordsLeft = segment.recordCount();
                offset = 0;
            } else {
                offset = spool.offsetOfNextRecord(words, offset);
            }
            recordsLeft--;
        }

        /** A word of the current record. */
        private long word(int index) {
            return words[offset + index];
        }
    }
}
