package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Builds one worker's {@link Slice}, its share of the states, for the next level of a breadth-first search. A builder
 * is used once. It reads the successor states that the workers have sent, and drops those that were visited before.
 * The rest are the new <em>frontier</em>, which is expanded next.
 *
 * <p>The states are divided by their hash into <em>partitions</em>, and each partition is handled separately, by a
 * {@link PartitionInbox}. A slice covers consecutive partitions. If it covers 16 to 31, then partition 18 has the
 * {@code indexInSlice} 2.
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
        for (int indexInSlice = 0; indexInSlice < inboxes.length; indexInSlice++) {
            int previousStates = previous.frontierSizeOf(partitionAt(indexInSlice));
            inboxes[indexInSlice] = new PartitionInbox(model, /* expectedStates= */ 2 * previousStates);
        }
    }

    private int partitionAt(int indexInSlice) {
        return previous.firstPartition + indexInSlice;
    }

    /** Sorts the successors in the messages into the inboxes. */
    private void receive(Iterator<ShuffleMessage> messages) {
        List<SuccessorMessage> buffered = new ArrayList<>();
        long bufferedWords = 0;
        while (messages.hasNext()) {
            ShuffleMessage message = messages.next();
            if (isReport(message)) {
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

    /** Whether a message holds no states, but the statistics of the previous level, which a worker sends to itself. */
    private static boolean isReport(ShuffleMessage message) {
        return ShuffleMessage.sequenceNumber(message.address()) == ShuffleMessage.REPORT_SEQUENCE_NUMBER;
    }

    /** Delivers buffered messages one partition at a time, so that the inbox's hash table stays in the CPU cache. */
    private void deliverAndClear(List<SuccessorMessage> buffered) {
        for (int indexInSlice = 0; indexInSlice < inboxes.length; indexInSlice++) {
            int partition = partitionAt(indexInSlice);
            for (SuccessorMessage message : buffered) {
                message.deliverStatesOfPartition(inboxes[indexInSlice], partition, partitionBits);
            }
        }
        buffered.clear();
    }

    /** Builds the frontier from the unvisited states in the inboxes. */
    private void buildFrontier() {
        List<Chunk> chunks = new ArrayList<>();
        for (int indexInSlice = 0; indexInSlice < inboxes.length; indexInSlice++) {
            long[][] visitedKeys = previous.visitedRuns[indexInSlice];
            PartitionInbox.NewStates found = inboxes[indexInSlice].findUnvisited(visitedKeys, next.newStatesByAction);
            next.visitedRuns[indexInSlice] = found.allVisitedKeys();
            next.links[indexInSlice] = found.parentLinks();
            // The inbox may be large. Replace it by an empty inbox, so that it can be garbage collected now.
            inboxes[indexInSlice] = new PartitionInbox(model, /* expectedStates= */ 0);
            addChunks(found.states(), partitionAt(indexInSlice), chunks);
        }
        storeAsFrontier(chunks);
    }

    /** An array of consecutive encoded states, and the {@link StatePosition} of the first. */
    private record Chunk(long firstStatePosition, SegmentedRecords.Segment states) {}

    /** Adds a chunk for each of the arrays (segments) in which a partition's states are stored. */
    private static void addChunks(SegmentedRecords states, int partition, List<Chunk> chunks) {
        for (SegmentedRecords.Segment segment : states.segments()) {
            long firstStatePosition = StatePosition.pack(partition, segment.firstRecordIndex());
            chunks.add(new Chunk(firstStatePosition, segment));
        }
    }

    /** Copies the chunks into the next slice. Spark serializes slices, and a slice holds only plain arrays. */
    private void storeAsFrontier(List<Chunk> chunks) {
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
}
