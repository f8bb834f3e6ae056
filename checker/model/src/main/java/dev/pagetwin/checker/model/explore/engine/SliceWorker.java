package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.PartitionOwners;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Does one worker's part of each level of a distributed breadth-first search. A worker is a thread or an Apache Spark
 * task. The states are divided by their hash into <em>partitions</em>. Each worker owns a range of partitions, whose
 * states are in a {@link Slice}. The slice's <em>frontier</em> is the states that the previous level has newly found. A
 * level has two phases:
 *
 * <ol>
 *   <li>{@link #expandLazily} computes the successors of the frontier. It packs them into messages for the slices that
 *       own them.
 *   <li>{@link #buildNextSlice} reads the messages that a slice has received, and builds the slice for the next level.
 *       The received states that were not visited before become its frontier.
 * </ol>
 *
 * <p>The frontier is stored in arrays called <em>chunks</em>, and is expanded one chunk at a time. Both phases depend
 * only on their arguments, so Spark may repeat them. Neither thread-safe nor reentrant.
 */
public final class SliceWorker {
    private final Model model;
    private final int partitionCount;

    /** Log2 of {@link #partitionCount}. */
    private final int partitionBits;

    private final int sliceCount;

    /** The violations of properties that the running expansion has found. */
    private final FirstViolations violations = new FirstViolations();

    /** Computes the successors of a chunk, and keeps the statistics. */
    private final ChunkExpander chunkExpander;

    /** The successors of the chunk that was expanded last. */
    private final SuccessorBatch successors;

    /**
     * @param partitionCount the number of partitions of the whole search, a power of two. If several shortest paths
     *     lead to a violation, this number affects which of them is reported
     * @param sliceCount the number of slices, which does not affect the result
     * @throws IllegalArgumentException if {@code sliceCount} is not 1 to {@code partitionCount}
     */
    public SliceWorker(Model model, int partitionCount, int sliceCount) {
        if (sliceCount < 1 || sliceCount > partitionCount) {
            throw new IllegalArgumentException("found " + sliceCount + " slices, expected 1 to " + partitionCount);
        }
        this.model = model;
        this.partitionCount = partitionCount;
        this.partitionBits = Integer.numberOfTrailingZeros(partitionCount);
        this.sliceCount = sliceCount;
        this.chunkExpander = new ChunkExpander(model, partitionBits, violations);
        this.successors = new SuccessorBatch(model.keys().words(), /* hasPayloads= */ model.payloadWords() != 0);
    }

    /** The slice before the first level. */
    public Slice emptySlice(int sliceNumber) {
        int firstPartition = firstPartitionOf(sliceNumber);
        int partitionsInSlice = firstPartitionOf(sliceNumber + 1) - firstPartition;
        int actionCount = model.actions().size();
        return new Slice(sliceNumber, firstPartition, partitionsInSlice, actionCount);
    }

    private int firstPartitionOf(int sliceNumber) {
        return PartitionOwners.firstPartitionOf(sliceNumber, sliceCount, partitionCount);
    }

    /** The messages that carry the model's initial states to their slices. */
    public List<ShuffleMessage> initialMessages() {
        chunkExpander.collectInitialStates(successors);
        List<ShuffleMessage> messages = new ArrayList<>();
        packSuccessorsInto(messages);
        return messages;
    }

    /** Creates an empty cache of the states that a slice has sent. It saves sending a state again at a later level. */
    public SentKeys newSentKeys(int sliceNumber) {
        int keyWords = model.keys().words();
        int maxSlotBits = SentKeys.maxSlotBitsForHeap(sliceCount, keyWords, partitionCount);
        return new SentKeys(sliceNumber, keyWords, partitionCount, maxSlotBits);
    }

    /**
     * Returns the messages that carry the successors of a slice's frontier. The iterator computes them on demand, to
     * save memory. The last message is the <em>report</em>, which carries the statistics and violations of the
     * expansion. It is addressed to the slice itself, so that it becomes part of the slice for the next level.
     *
     * @param sent the states that the slice has sent at earlier levels. Nothing else may use this cache until the
     *     returned iterator is exhausted
     */
    public Iterator<ShuffleMessage> expandLazily(Slice slice, int level, SentKeys sent) {
        violations.clear();
        chunkExpander.statistics().clear();
        sent.beginLevel(slice.number, level);
        return new Outbox(slice, sent);
    }

    /** Whether the running expansion has met a state or step that violates a property. Stalls do not count. */
    boolean foundViolation() {
        return violations.hasBadStateOrStep();
    }

    /**
     * Builds the next slice from the previous slice and the messages sent to it.
     *
     * @param messages sorted by {@link ShuffleMessage#address}, so that the result does not depend on which sender was
     *     fastest
     */
    public Slice buildNextSlice(Slice before, Iterator<ShuffleMessage> messages) {
        return new NextSliceBuilder(model, partitionBits, before).build(messages);
    }

    /** Packs {@link #successors} into one message for each slice that owns some of them. */
    private void packSuccessorsInto(Collection<ShuffleMessage> messages) {
        // A message's address is its destination and a sequence number. The position of the expanded chunk in the
        // frontier serves as that number, so that the receiver can read the messages in a fixed order.
        long sequenceNumber = successors.chunkPosition();
        for (int destination = 0; destination < sliceCount; destination++) {
            // The successors are sorted by partition, so all successors for one slice are adjacent.
            int from = successors.startOfPartition(firstPartitionOf(destination));
            int end = successors.startOfPartition(firstPartitionOf(destination + 1));
            if (from < end) {
                long[] words = SuccessorMessage.encode(successors, from, end, model);
                messages.add(new ShuffleMessage(ShuffleMessage.address(destination, sequenceNumber), words));
            }
        }
    }

    /** The messages of one expansion. Whenever it has no message ready, it expands the next chunk of the frontier. */
    private final class Outbox implements Iterator<ShuffleMessage> {
        private final Slice slice;
        private final SentKeys sent;
        private final Deque<ShuffleMessage> ready = new ArrayDeque<>();

        /** The index of the next frontier chunk to expand. */
        private int nextChunk;

        /** Whether the report, which is the last message, has been added to {@link #ready}. */
        private boolean reportQueued;

        private Outbox(Slice slice, SentKeys sent) {
            this.slice = slice;
            this.sent = sent;
        }

        @Override
        public boolean hasNext() {
            while (ready.isEmpty() && !reportQueued) {
                // A state that violates a property ends the expansion. A step that violates one is only recorded.
                if (nextChunk < slice.chunks.length && !violations.hasBadState()) {
                    expandNextChunk();
                } else {
                    queueReport();
                }
            }
            return !ready.isEmpty();
        }

        private void expandNextChunk() {
            long position = slice.chunkPositions[nextChunk];
            chunkExpander.expand(successors, position, slice.chunkSizes[nextChunk], slice.chunks[nextChunk]);
            nextChunk++;
            sent.removeAlreadySentFrom(successors);
            packSuccessorsInto(ready);
        }

        private void queueReport() {
            long ownAddress = ShuffleMessage.address(slice.number, ShuffleMessage.REPORT_SEQUENCE_NUMBER);
            ready.add(new ShuffleMessage(ownAddress, SliceReport.encode(chunkExpander.statistics(), violations)));
            reportQueued = true;
        }

        /** @throws NoSuchElementException if all messages have been returned */
        @Override
        public ShuffleMessage next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return ready.removeFirst();
        }
    }
}
