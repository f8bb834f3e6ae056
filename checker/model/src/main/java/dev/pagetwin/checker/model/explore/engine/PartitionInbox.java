package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.ArrivedKeys;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.util.BitSet;

/**
 * Collects the states that arrive at one <em>partition</em> during one level of a breadth-first search. The search
 * divides all states into partitions by their hash. If a state arrives several times, the inbox keeps only the first
 * arrival. At the end of the level, {@link #findUnvisited} picks the states that no earlier level has visited.
 *
 * <p>A state is recognised by its <em>key</em>, one or two longs. A small state is its own key. A larger state comes
 * with a <em>payload</em>, its full encoding.
 */
final class PartitionInbox {
    /**
     * The size in longs of the arrays in which states are stored. The next level expands one such chunk at a time.
     * Larger chunks need fewer messages between workers, but more memory.
     */
    private static final int CHUNK_WORDS = 1 << 13;

    private final int keyWords;
    private final boolean hasPayloads;

    /** The length in longs of a state. If it is {@link Model#VARIABLE}, each state starts with its length instead. */
    private final int stateWords;

    /** The set of keys that have arrived. It numbers them 0, 1, 2 and so on, in the order of arrival. */
    private final ArrivedKeys arrivedKeys;

    /**
     * A header for each state, in the order of arrival: {@code [key..., parent, origin]}. The parent is the
     * {@link StatePosition} of the state from which it was reached. The {@link SuccessorOrigin} says by which step.
     */
    private final SegmentedRecords headers;

    // The indexes of the parent and the origin in a header.
    private final int parentOffset;
    private final int originOffset;

    /** A header is put together here, and then copied to {@link #headers}. */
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
     * @param visitedKeys the keys of the earlier levels, in a few sorted arrays; see {@link SortedRuns}
     * @param countsToIncrease a counter for each action (kind of step). Each picked state adds 1 to the counter of the
     *     action that has reached it
     */
    NewStates findUnvisited(long[][] visitedKeys, long[] countsToIncrease) {
        // Bit n is set if the state that has arrived as number n was visited before.
        BitSet wasVisited = arrivedKeys.arrivalsFoundIn(visitedKeys);
        long[] sortedNewKeys = arrivedKeys.sortedRunWithout(wasVisited);
        long[][] allVisitedKeys = SortedRuns.withRunAppended(visitedKeys, sortedNewKeys, keyWords);

        ParentLinks links = new ParentLinks();
        SegmentedRecords newStates = new SegmentedRecords(stateWords, CHUNK_WORDS);
        SegmentedRecords.Cursor header = headers.cursor();
        SegmentedRecords.Cursor payload = payloads.cursor();
        for (int arrival = 0; arrival < arrivedKeys.size(); arrival++) {
            header.advance();
            if (hasPayloads) {
                payload.advance();
            }
            if (wasVisited.get(arrival)) {
                continue;
            }
            if (hasPayloads) {
                payload.copyTo(newStates);
            } else {
                header.copyTo(newStates); // copies only as much as a state is long, which is just the key
            }
            long origin = header.word(originOffset);
            links.add(header.word(parentOffset), SuccessorOrigin.ordinalOf(origin));
            countsToIncrease[SuccessorOrigin.actionOf(origin)]++;
        }
        links.trim();
        return new NewStates(newStates, links.bytes(), allVisitedKeys);
    }
}
