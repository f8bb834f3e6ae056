package dev.pagetwin.checker.model.explore.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Does one level of a distributed breadth-first search. The states are divided by their hash into <em>partitions</em>.
 * A {@link Slice} is a range of consecutive partitions, which one thread or Spark task owns. A level has two phases:
 *
 * <ol>
 *   <li>{@link #expand} computes the successors of the slice's frontier. It packs them into messages for the slices
 *       that own them.
 *   <li>{@link #accept} reads the messages that a slice has received, drops the states that were visited before, and
 *       builds the next slice. Its frontier consists of the remaining states.
 * </ol>
 *
 * <p>A state's <em>key</em> identifies it, and its <em>payload</em> is its full encoding. The <em>frontier</em> holds
 * the states first reached at the previous level, in <em>chunks</em> of consecutive states. A state's <em>position</em>
 * packs its partition and its index within that partition into one number. A message's <em>address</em> is its
 * destination slice and a sequence number.
 *
 * <p>{@link SuccessorMessage} defines the format of the messages. {@link NextSliceBuilder} does the second phase.
 *
 * <p>Both phases depend only on their arguments, so Spark may repeat them. Neither thread-safe nor reentrant.
 */
public final class SliceWorker {
    private final Model model;
    private final int partitions;

    /** Log2 of {@link #partitions}. */
    private final int partitionBits;

    private final int slices;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    /** The length of a payload in longs, or {@link Model#VARIABLE}. The length is 0 if a key is the whole state. */
    private final int payloadWords;

    /** The broken properties that the running expansion has found. */
    private final FirstViolations violations = new FirstViolations();

    /** Computes the successors of a chunk, and keeps the statistics. */
    private final ChunkExpander expansion;

    /** The successors of the chunk that was expanded last. */
    private final SuccessorBatch successors;

    /**
     * @param partitions a power of two; affects which trace is reported if several are shortest
     * @param slices at most {@code partitions}; does not affect the result
     * @throws IllegalArgumentException if {@code slices} is not 1 to {@code partitions}
     */
    public SliceWorker(Model model, int partitions, int slices) {
        if (slices < 1 || slices > partitions) {
            throw new IllegalArgumentException("found " + slices + " slices, expected 1 to " + partitions);
        }
        this.model = model;
        this.partitions = partitions;
        this.partitionBits = Integer.numberOfTrailingZeros(partitions);
        this.slices = slices;
        this.keyWords = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.expansion = new ChunkExpander(model, partitionBits, violations);
        this.successors = new SuccessorBatch(keyWords, /* carriesPayload= */ payloadWords != 0);
    }

    /** The slice before the first level. */
    public Slice emptySlice(int slice) {
        int firstPartition = firstPartitionOf(slice);
        int partitionCount = firstPartitionOf(slice + 1) - firstPartition;
        return new Slice(slice, firstPartition, partitionCount, model.actions().size());
    }

    private int firstPartitionOf(int slice) {
        return Slice.firstPartitionOf(slice, slices, partitions);
    }

    /** The messages that carry the model's initial states to their slices. */
    public List<ShuffleMessage> initialMessages() {
        expansion.initial(successors);
        Deque<ShuffleMessage> messages = new ArrayDeque<>();
        packMessages(messages);
        return new ArrayList<>(messages);
    }

    /** Creates an empty cache of the keys that a slice has sent. It saves sending a state again at a later level. */
    public SentKeys newSentKeys(int slice) {
        int log2OfSizeLimit = SentKeys.maxSlotBitsForHeap(slices, keyWords, partitions);
        return new SentKeys(slice, keyWords, partitions, log2OfSizeLimit);
    }

    /**
     * Expands the frontier of a slice. The last message is addressed to the slice itself and carries its statistics.
     *
     * @param sent the keys that the slice has sent at earlier levels. Nothing else may use this cache until the
     *     returned iterator is exhausted
     */
    public Iterator<ShuffleMessage> expand(Slice slice, int level, SentKeys sent) {
        violations.clear();
        expansion.tally().clear();
        sent.beginLevel(slice.number, level);
        return new Outbox(slice, sent);
    }

    /** Whether the running expansion has met a violation. */
    boolean foundViolation() {
        return violations.hasBadStateOrStep();
    }

    /** The messages of one expansion. They are computed on demand, one frontier chunk at a time, to save memory. */
    private final class Outbox implements Iterator<ShuffleMessage> {
        private final Slice slice;
        private final SentKeys sent;
        private final Deque<ShuffleMessage> ready = new ArrayDeque<>();

        /** The index of the next frontier chunk to expand. */
        private int nextChunk;

        /** Whether the last message, with the slice's statistics, has been added to {@link #ready}. */
        private boolean reportQueued;

        private Outbox(Slice slice, SentKeys sent) {
            this.slice = slice;
            this.sent = sent;
        }

        @Override
        public boolean hasNext() {
            while (ready.isEmpty() && !reportQueued) {
                // A state that breaks a property stops the expansion. A transition that breaks one is only recorded.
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
            expansion.expand(successors, position, slice.chunkSizes[nextChunk], slice.chunks[nextChunk]);
            nextChunk++;
            sent.removeAlreadySentFrom(successors);
            packMessages(ready);
        }

        /** Sends the statistics and violations of the expansion to this slice itself, as its last message. */
        private void queueReport() {
            long ownAddress = ShuffleMessage.address(slice.number, ShuffleMessage.REPORT_SEQUENCE_NUMBER);
            ready.add(new ShuffleMessage(ownAddress, SliceReport.encode(expansion.tally(), violations)));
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

    /** Packs the successors into one message per destination slice. */
    private void packMessages(Deque<ShuffleMessage> ready) {
        for (int slice = 0; slice < slices; slice++) {
            // The successors are sorted by partition, so all successors for one slice are adjacent.
            int from = successors.startOfPartition(firstPartitionOf(slice));
            int end = successors.startOfPartition(firstPartitionOf(slice + 1));
            if (from < end) {
                long[] words = SuccessorMessage.encode(successors, from, end, keyWords, payloadWords);
                // The sequence number is the position of the first state of the expanded chunk.
                long sequenceNumber = successors.chunkPosition();
                long address = ShuffleMessage.address(slice, sequenceNumber);
                ready.add(new ShuffleMessage(address, words));
            }
        }
    }

    /** Builds the next slice from the previous one and its messages, which must be in address order. */
    public Slice accept(Slice before, Iterator<ShuffleMessage> messages) {
        return new NextSliceBuilder(model, partitionBits, before).build(messages);
    }
}
