package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Builds one worker's {@link Slice} for the next level: the received successors that were not visited before become its
 * frontier. A builder is used once.
 */
final class NextSliceBuilder {
    private static final int MAX_BUFFERED_WORDS = 1 << 21;

    private final Model model;

    /** Log2 of the number of partitions in the whole search. */
    private final int partitionBits;

    private final Slice previous;
    private final Slice next;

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

    /** The messages must be sorted by {@link ShuffleMessage#address}. */
    Slice build(Iterator<ShuffleMessage> messages) {
        createInboxes();
        receive(messages);
        buildFrontier();
        return next;
    }

    /** Expects twice as many states as the partition had in the previous frontier. */
    private void createInboxes() {
        for (int indexInSlice = 0; indexInSlice < inboxes.length; indexInSlice++) {
            int previousStates = previous.frontierSizeOf(partitionAt(indexInSlice));
            inboxes[indexInSlice] = new PartitionInbox(model, /* expectedStates= */ 2 * previousStates);
        }
    }

    private int partitionAt(int indexInSlice) {
        return previous.firstPartition + indexInSlice;
    }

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

    /** A worker sends itself the statistics of the previous level. */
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

    private void buildFrontier() {
        List<Chunk> chunks = new ArrayList<>();
        for (int indexInSlice = 0; indexInSlice < inboxes.length; indexInSlice++) {
            long[][] visitedKeys = previous.visitedRuns[indexInSlice];
            PartitionInbox.NewStates found = inboxes[indexInSlice].findUnvisited(visitedKeys, next.newStatesByAction);
            next.visitedRuns[indexInSlice] = found.allVisitedKeys();
            next.links[indexInSlice] = found.parentLinks();
            // The inbox may be large, so let it be garbage collected now.
            inboxes[indexInSlice] = new PartitionInbox(model, /* expectedStates= */ 0);
            addChunks(found.states(), partitionAt(indexInSlice), chunks);
        }
        storeAsFrontier(chunks);
    }

    private record Chunk(long firstStatePosition, SegmentedRecords.Segment states) {}

    private static void addChunks(SegmentedRecords states, int partition, List<Chunk> chunks) {
        for (SegmentedRecords.Segment segment : states.segments()) {
            long firstStatePosition = StatePosition.pack(partition, segment.firstRecordIndex());
            chunks.add(new Chunk(firstStatePosition, segment));
        }
    }

    /** Spark serializes slices, so a slice holds only plain arrays. */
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
