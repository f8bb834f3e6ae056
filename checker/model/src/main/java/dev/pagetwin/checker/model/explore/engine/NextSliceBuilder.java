package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Builds the {@link Slice} of the next search level from the previous slice and the messages sent to it. A slice is one
 * worker's share of all states, and consists of several hash partitions. {@link SliceWorker#accept} uses a builder
 * once:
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

    private final int keyWords;
    private final int payloadWords;

    /** Log2 of the number of partitions in the whole search. */
    private final int partitionBits;

    private final Slice previous;
    private final Slice next;

    /** One inbox for each partition of the slice. */
    private final PartitionInbox[] inboxes;

    NextSliceBuilder(Model model, int partitionBits, Slice previous) {
        int partitionCount = previous.partitionCount();
        int actionCount = model.actions().size();
        this.keyWords = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.partitionBits = partitionBits;
        this.previous = previous;
        this.next = new Slice(previous.number, previous.firstPartition, partitionCount, actionCount);
        this.inboxes = new PartitionInbox[partitionCount];
    }

    /** Returns the next slice. The messages must be in address order. */
    Slice build(Iterator<ShuffleMessage> messages) {
        createInboxes();
        receive(messages);
        buildFrontier();
        return next;
    }

    /** Sizes each inbox for twice as many states as its partition had in the previous frontier. */
    private void createInboxes() {
        int[] frontierSizes = new int[inboxes.length];
        for (int chunk = 0; chunk < previous.chunks.length; chunk++) {
            int partition = StatePosition.partitionOf(previous.chunkPositions[chunk]);
            frontierSizes[partition - previous.firstPartition] += previous.chunkSizes[chunk];
        }
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            inboxes[partitionIndex] = new PartitionInbox(keyWords, payloadWords, 2 * frontierSizes[partitionIndex]);
        }
    }

    /** Sorts the successors in the messages into the inboxes, and stores the slice's own report. */
    private void receive(Iterator<ShuffleMessage> messages) {
        List<SuccessorMessage> buffered = new ArrayList<>();
        long bufferedWords = 0;
        while (messages.hasNext()) {
            ShuffleMessage message = messages.next();
            long sequenceNumber = ShuffleMessage.sequenceNumber(message.address());
            if (sequenceNumber == ShuffleMessage.REPORT_SEQUENCE_NUMBER) {
                // This is the slice's message to itself, with the statistics of its expansion.
                next.report = message.words();
                continue;
            }
            buffered.add(new SuccessorMessage(message, keyWords, payloadWords));
            bufferedWords += message.words().length;
            if (bufferedWords > MAX_BUFFERED_WORDS) {
                deliverAndClear(buffered);
                bufferedWords = 0;
            }
        }
        deliverAndClear(buffered);
    }

    /** Delivers buffered messages one partition at a time, to keep that partition's table in the CPU cache. */
    private void deliverAndClear(List<SuccessorMessage> buffered) {
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            int partition = previous.firstPartition + partitionIndex;
            for (SuccessorMessage message : buffered) {
                // This delivers only the message's successors that belong to this partition.
                message.deliverTo(inboxes[partitionIndex], partition, partitionBits);
            }
        }
        buffered.clear();
    }

    /** Makes the unvisited states in the inboxes the frontier. Each segment of their lists becomes one chunk. */
    private void buildFrontier() {
        List<SegmentedRecords.Segment> chunks = new ArrayList<>();
        List<Long> chunkPositions = new ArrayList<>();
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            int partition = previous.firstPartition + partitionIndex;
            SegmentedRecords unvisited = inboxes[partitionIndex].takeUnvisited(previous, next, partitionIndex);
            for (SegmentedRecords.Segment segment : unvisited.segments()) {
                chunks.add(segment);
                chunkPositions.add(StatePosition.pack(partition, segment.firstRecordIndex()));
            }
            // The inbox may be large. Replace it by an empty inbox, so that it can be garbage collected now.
            inboxes[partitionIndex] = new PartitionInbox(keyWords, payloadWords, /* expectedStates= */ 0);
        }
        next.chunkPositions = chunkPositions.stream().mapToLong(Long::longValue).toArray();
        next.chunkSizes =
                chunks.stream().mapToInt(SegmentedRecords.Segment::recordCount).toArray();
        next.chunks = chunks.stream().map(SegmentedRecords.Segment::trimmed).toArray(long[][]::new);
    }
}
