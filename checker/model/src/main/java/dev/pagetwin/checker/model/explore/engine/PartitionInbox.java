package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.ArrivedKeys;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.util.BitSet;

/**
 * Collects the states that arrive at one <em>partition</em> during one level of a breadth-first search. The search
 * divides all states into partitions by their hash. If a state arrives several times, the inbox keeps only the first
 * arrival. At the end of the level, {@link #findUnvisited} picks the states that no earlier level has visited.
 *
 * <p>A state arrives with a <em>key</em>, one or two longs that identify it. Unless the state fits into its key, it
 * also has a <em>payload</em>, its full encoding.
 */
final class PartitionInbox {
    /**
     * The size in longs of the arrays in which states are stored. The next level expands one such chunk at a time.
     * Larger chunks need fewer messages between workers, but more memory.
     */
    private static final int CHUNK_WORDS = 1 << 13;

    private final int keyWords;
    private final boolean hasPayloads;

    /** The length in longs of a whole state, or {@link Model#VARIABLE} if states differ in length. */
    private final int stateWords;

    /** The set of keys that have arrived. It numbers them in the order of arrival. */
    private final ArrivedKeys arrivedKeys;

    /** The header of each state, in the order of arrival: its key, its parent's position, and its origin. */
    private final SegmentedRecords headers;

    // Where a header holds the parent's StatePosition, and the SuccessorOrigin (the step from that parent).
    private final int parentOffset;
    private final int originOffset;

    private final long[] headerBuffer;

    /** The payload of each state, in the order of arrival; empty if states have no payloads. */
    private final SegmentedRecords payloads;

    /**
     * The arrived states that were not visited before.
     *
     * @param states the encoded states, in the order of arrival
     * @param parentLinks how they were reached, as encoded {@link ParentLinks}
     * @param allVisitedKeys their keys together with those of earlier levels, as {@link SortedRuns}
     */
    record NewStates(SegmentedRecords states, byte[] parentLinks, long[][] allVisitedKeys) {}

    /** @param expectedStates an estimate of how many distinct states will arrive */
    PartitionInbox(Model model, int expectedStates) {
        this.keyWords = model.keys().words();
        this.hasPayloads = model.payloadWords() != 0;
        this.stateWords = hasPayloads ? model.payloadWords() : keyWords;
        this.arrivedKeys = new ArrivedKeys(keyWords, expectedStates);
        this.parentOffset = keyWords;
        this.originOffset = keyWords + 1;
        this.headerBuffer = new long[keyWords + 2];
        this.headers = new SegmentedRecords(headerBuffer.length, CHUNK_WORDS);
        this.payloads = new SegmentedRecords(stateWords, CHUNK_WORDS);
    }

    /** Adds the state whose key and payload are at these offsets of a message, unless it has arrived before. */
    void add(long[] message, int keyOffset, int payloadOffset, long hash, long parentPosition, long origin) {
        if (!arrivedKeys.add(message, keyOffset, hash)) {
            return;
        }
        System.arraycopy(message, keyOffset, headerBuffer, 0, keyWords);
        headerBuffer[parentOffset] = parentPosition;
        headerBuffer[originOffset] = origin;
        headers.addFrom(headerBuffer, 0);
        if (hasPayloads) {
            payloads.addFrom(message, payloadOffset);
        }
    }

    /**
     * Picks the states that were not visited before.
     *
     * @param visitedKeys the keys of the earlier levels, in a few sorted arrays that are called runs
     * @param countsByAction for each action (kind of step), this method adds how many of the picked states it has
     *     reached
     */
    NewStates findUnvisited(long[][] visitedKeys, long[] countsByAction) {
        BitSet visitedArrivals = arrivedKeys.arrivalsFoundIn(visitedKeys);
        long[] newKeys = arrivedKeys.sortedRunWithout(visitedArrivals);
        long[][] allVisitedKeys = SortedRuns.withRunAppended(visitedKeys, newKeys, keyWords);

        ParentLinks links = new ParentLinks();
        SegmentedRecords states = new SegmentedRecords(stateWords, CHUNK_WORDS);
        SegmentedRecords.Cursor header = headers.cursor();
        SegmentedRecords.Cursor payload = payloads.cursor();
        // Without payloads the state is its key, which is the start of its header.
        SegmentedRecords.Cursor state = hasPayloads ? payload : header;
        for (int arrival = 0; arrival < arrivedKeys.size(); arrival++) {
            header.advance();
            if (hasPayloads) {
                payload.advance();
            }
            if (!visitedArrivals.get(arrival)) {
                state.copyTo(states);
                long origin = header.word(originOffset);
                links.add(header.word(parentOffset), SuccessorOrigin.ordinalOf(origin));
                countsByAction[SuccessorOrigin.actionOf(origin)]++;
            }
        }
        links.trim();
        return new NewStates(states, links.bytes(), allVisitedKeys);
    }
}
