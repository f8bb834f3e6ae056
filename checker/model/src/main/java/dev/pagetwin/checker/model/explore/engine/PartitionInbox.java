package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.ArrivedKeys;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.util.BitSet;

/**
 * Collects the new states of one <em>partition</em> during one level of a breadth-first search. The search divides all
 * states into partitions by their hash. If a state arrives several times, the inbox keeps only the first arrival. At
 * the end of the level, {@link #takeUnvisited} drops the states that earlier levels have visited. The remaining states
 * are expanded in the next level.
 *
 * <p>The inbox has two lists, both in the order of arrival. The list of <em>payloads</em> holds the full encoding of
 * each state. The list of <em>headers</em> holds three items for each state:
 *
 * <ul>
 *   <li>its <em>key</em>, one or two longs that identify the state;
 *   <li>the position of its <em>parent</em>, the state in the previous level from which it was reached;
 *   <li>its <em>origin</em>, a long that packs the action (operation) that led to the state, and the state's ordinal
 *       (index) among the parent's successors.
 * </ul>
 */
final class PartitionInbox {
    /**
     * The size in longs of the arrays in which states are stored. The next level expands one such chunk at a time.
     * Larger chunks need fewer messages between workers, but more memory.
     */
    private static final int CHUNK_WORDS = 1 << 13;

    // The offsets of the words that follow the key in a header, and their number.
    private static final int PARENT = 0;
    private static final int ORIGIN = 1;
    private static final int WORDS_AFTER_KEY = 2;

    private final int keyWords;

    /** Whether states have payloads. If not, the key holds the whole state. */
    private final boolean hasPayloads;

    /** The length in longs of a whole state, or {@link Model#VARIABLE} if states differ in length. */
    private final int stateWords;

    /** The set of keys that have arrived. It numbers them in the order of arrival. */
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
     * Returns the states that were not visited before, in the order of arrival. Also records them in {@code next}:
     * their keys, the links to their parents, and how many of them each action has reached.
     *
     * @param before the data of this partition's worker after the previous level
     * @param next the same worker's data after this level, which is being built
     * @param partitionIndex the index of this partition among the worker's partitions
     */
    SegmentedRecords takeUnvisited(Slice before, Slice next, int partitionIndex) {
        // The visited keys are kept in sorted arrays, called runs. Find the arrivals that are among them, and add the
        // other arrivals as a new run.
        long[][] visitedRuns = before.visitedRuns[partitionIndex];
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

    /**
     * Walks through a {@link SegmentedRecords}, a list whose records are packed into several arrays (segments). It
     * starts before the first record.
     */
    private static final class Cursor {
        private final SegmentedRecords records;
        private int segmentIndex = -1;

        /** The number of records in the current segment that follow the current record. */
        private int recordsLeft;

        // The current record starts at words[offset].
        private long[] words = {};
        private int offset;

        private Cursor(SegmentedRecords records) {
            this.records = records;
        }

        private void advance() {
            if (recordsLeft == 0) {
                segmentIndex++;
                SegmentedRecords.Segment segment = records.segments().get(segmentIndex);
                words = segment.words();
                recordsLeft = segment.recordCount();
                offset = 0;
            } else {
                offset = records.offsetOfNextRecord(words, offset);
            }
            recordsLeft--;
        }

        /** A word of the current record. */
        private long word(int index) {
            return words[offset + index];
        }
    }
}
