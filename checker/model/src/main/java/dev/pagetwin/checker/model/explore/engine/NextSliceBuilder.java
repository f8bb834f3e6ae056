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

    /** The length in longs of a state's key, which identifies the state. */
    private final int keyWords;

    /** The length in longs of a state's full encoding; see {@link Model#payloadWords} for special values. */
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

    /** Returns the next slice. The messages must be sorted by {@link ShuffleMessage#address}. */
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
            buffered.add(new SuccessorMessage(message, keyWords, payloadWords));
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
                // This delivers only the message's successors that belong to this partition.
                message.deliverTo(inboxes[partitionIndex], partition, partitionBits);
            }
        }
        buffered.clear();
    }

    /**
     * Builds the frontier from the unvisited states in the inboxes. An inbox returns its states in several arrays,
     * called segments. Each segment becomes one chunk.
     */
    private void buildFrontier() {
        List<SegmentedRecords.Segment> chunks = new ArrayList<>();
        // For each chunk, where its first state is: the partition, and the index within that partition.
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
