package dev.pagetwin.checker.model.explore.engine;

import java.util.BitSet;

/**
 * Collects the states that arrive at one hash partition during one level, and keeps only the first arrival of each. A
 * small state is its own key. A larger one comes with a payload, its full encoding.
 */
final class PartitionInbox {
    /** In longs. Larger chunks need fewer messages between workers, but more memory. */
    private static final int CHUNK_WORDS = 1 << 13;

    private final int keyWords;
    private final boolean hasPayloads;

    /** In longs. If it is {@link Model#VARIABLE}, each state starts with its length. */
    private final int stateWords;

    private final ArrivedKeys arrivedKeys;

    /**
     * For each state, in the order of arrival: its key, its parent's {@link StatePosition}, and its
     * {@link SuccessorOrigin}.
     */
    private final SegmentedRecords headers;

    private final int parentOffset;
    private final int originOffset;

    private final long[] headerBuffer;

    /** The payload of each state, in the order of arrival; empty if states have no payloads. */
    private final SegmentedRecords payloads;

    /**
     * The unvisited states in order of arrival, their {@link ParentLinks}, and all visited keys as {@link SortedRuns}.
     */
    record NewStates(SegmentedRecords states, byte[] parentLinks, long[][] allVisitedKeys) {}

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

    /** Each unvisited state adds 1 to {@code countsToIncrease}, at the action that has reached it. */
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
