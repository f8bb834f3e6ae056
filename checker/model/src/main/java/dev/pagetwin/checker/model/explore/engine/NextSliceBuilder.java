package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Builds one worker's {@link Slice} for the next level of a breadth-first search. The states are divided by their hash
 * into <em>partitions</em>, and a slice holds the states of several partitions. The inputs are the worker's previous
 * slice, and the messages in which all workers have sent it successor states. A builder is used once:
 *
 * <ol>
 *   <li>The successor states in the messages are sorted into one {@link PartitionInbox} for each partition.
 *   <li>Each inbox drops the states that were visited before. The remaining states are the new <em>frontier</em>, which
 *       is expanded next. It is stored in <em>chunks</em>, which are arrays of consecutive states.
 * </ol>
 */
final class NextSliceBuilder {
    /** The number of received words to buffer before delivering them to the inboxes. */
    private static final int MAX_BUFFERED_WORDS = 1 << 21;

    private final Model model;

    /** Log2 of the number of partitions in the whole search. */
    private final int partitionBits;

    private final Slice previous;
    private final Slice next;

    /** One inbox for each partition of the slice. */
    private final PartitionInbox[] inboxes;

    NextSliceBuilder(Model model, int partitionBits, Slice previous) {
        int partitionCount = previous.partitionCount();
        int actionCount = model.actions().size();
        this.model = model;
        this.partitionBits = partitionBits;
        this.previous = previous;
        this.next = new Slice(previous.number, previous.firstPartition, partitionCount, actionCount);
        this.inboxes = new PartitionInbox[partitionCount];
    }

    /** Returns the next slice. The messages must be sorted by {@link ShuffleMessage#address}. */
    Slice build(Iterator<ShuffleMessage> messages) {
        createInboxes();
        receive(messages);
        buildFrontier();
        return next;
    }

    /** Sizes each inbox for twice as many states as its partition had in the previous frontier. */
    private void createInboxes() {
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            int previousStates = previous.frontierSizeOf(previous.firstPartition + partitionIndex);
            inboxes[partitionIndex] = new PartitionInbox(model, /* expectedStates= */ 2 * previousStates);
        }
    }

    /** Sorts the successors in the messages into the inboxes. */
    private void receive(Iterator<ShuffleMessage> messages) {
        List<SuccessorMessage> buffered = new ArrayList<>();
        long bufferedWords = 0;
        while (messages.hasNext()) {
            ShuffleMessage message = messages.next();
            long sequenceNumber = ShuffleMessage.sequenceNumber(message.address());
            if (sequenceNumber == ShuffleMessage.REPORT_SEQUENCE_NUMBER) {
                // This message holds no states. The worker has sent itself its statistics for the previous level.
                next.report = message.words();
                continue;
            }
            buffered.add(new SuccessorMessage(message, model));
            bufferedWords += message.words().length;
            if (bufferedWords > MAX_BUFFERED_WORDS) {
                deliverAndClear(buffered);
                bufferedWords = 0;
            }
        }
        deliverAndClear(buffered);
    }

    /** Delivers buffered messages one partition at a time, so that the inbox's hash table stays in the CPU cache. */
    private void deliverAndClear(List<SuccessorMessage> buffered) {
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            int partition = previous.firstPartition + partitionIndex;
            for (SuccessorMessage message : buffered) {
                message.deliverStatesOfPartition(inboxes[partitionIndex], partition, partitionBits);
            }
        }
        buffered.clear();
    }

    /** Builds the frontier from the unvisited states in the inboxes. */
    private void buildFrontier() {
        List<Chunk> chunks = new ArrayList<>();
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            int partition = previous.firstPartition + partitionIndex;
            // The inbox returns its states in several arrays, or segments. Each becomes one chunk.
            for (SegmentedRecords.Segment segment :
                    takeNewStates(partitionIndex).segments()) {
                chunks.add(new Chunk(StatePosition.pack(partition, segment.firstRecordIndex()), segment));
            }
        }
        next.chunkPositions = new long[chunks.size()];
        next.chunkSizes = new int[chunks.size()];
        next.chunks = new long[chunks.size()][];
        for (int i = 0; i < chunks.size(); i++) {
            Chunk chunk = chunks.get(i);
            next.chunkPositions[i] = chunk.firstStatePosition();
            next.chunkSizes[i] = chunk.states().recordCount();
            next.chunks[i] = chunk.states().trimmed();
        }
    }

    /**
     * Returns the unvisited states of an inbox, and adds their keys, parent links and counts to the next slice.
     */
    private SegmentedRecords takeNewStates(int partitionIndex) {
        PartitionInbox.NewStates found =
                inboxes[partitionIndex].findUnvisited(previous.visitedRuns[partitionIndex], next.newStatesByAction);
        next.visitedRuns[partitionIndex] = found.allVisitedKeys();
        next.links[partitionIndex] = found.parentLinks();
        // The inbox may be large. Replace it by an empty inbox, so that it can be garbage collected now.
        inboxes[partitionIndex] = new PartitionInbox(model, /* expectedStates= */ 0);
        return found.states();
    }

    private record Chunk(long firstStatePosition, SegmentedRecords.Segment states) {}
}
