package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * One worker's part of each level: {@link #expandLazily}, then {@link #buildNextSlice}. Both depend only on their
 * arguments, so Spark may repeat them. Neither thread-safe nor reentrant.
 */
public final class SliceWorker {
    private final Model model;
    private final int partitionCount;

    private final int partitionBits;

    private final int sliceCount;

    private final FirstViolations violations = new FirstViolations();

    private final ChunkExpander chunkExpander;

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

    public Slice emptySlice(int sliceNumber) {
        int firstPartition = firstPartitionOf(sliceNumber);
        int partitionsInSlice = firstPartitionOf(sliceNumber + 1) - firstPartition;
        int actionCount = model.actions().size();
        return new Slice(sliceNumber, firstPartition, partitionsInSlice, actionCount);
    }

    private int firstPartitionOf(int sliceNumber) {
        return Slice.firstPartitionOf(sliceNumber, sliceCount, partitionCount);
    }

    public List<ShuffleMessage> initialMessages() {
        chunkExpander.collectInitialStates(successors);
        List<ShuffleMessage> messages = new ArrayList<>();
        packSuccessorsInto(messages);
        return messages;
    }

    public SentKeys newSentKeys(int sliceNumber) {
        int keyWords = model.keys().words();
        int maxSlotBits = SentKeys.maxSlotBitsForHeap(sliceCount, keyWords, partitionCount);
        return new SentKeys(sliceNumber, keyWords, partitionCount, maxSlotBits);
    }

    /**
     * Computes the messages on demand, to save memory. The last is the report, addressed to the slice itself. Nothing
     * else may use {@code sent} until the iterator is exhausted.
     */
    public Iterator<ShuffleMessage> expandLazily(Slice slice, int level, SentKeys sent) {
        violations.clear();
        chunkExpander.statistics().clear();
        sent.beginLevel(slice.number, level);
        return new Outbox(slice, sent);
    }

    /** Stalls do not count. */
    boolean foundViolation() {
        return violations.hasBadStateOrStep();
    }

    /** The messages must be sorted by address, so that the result does not depend on which sender was fastest. */
    public Slice buildNextSlice(Slice before, Iterator<ShuffleMessage> messages) {
        return new NextSliceBuilder(model, partitionBits, before).build(messages);
    }

    private void packSuccessorsInto(Collection<ShuffleMessage> messages) {
        // The chunk's position lets the receiver read the messages in a fixed order.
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

    private final class Outbox implements Iterator<ShuffleMessage> {
        private final Slice slice;
        private final SentKeys sent;
        private final Deque<ShuffleMessage> ready = new ArrayDeque<>();

        private int nextChunk;

        private boolean reportQueued;

        private Outbox(Slice slice, SentKeys sent) {
            this.slice = slice;
            this.sent = sent;
        }

        @Override
        public boolean hasNext() {
            while (ready.isEmpty() && !reportQueued) {
                // A state that violates a property ends the expansion. A step that does is only recorded.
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
