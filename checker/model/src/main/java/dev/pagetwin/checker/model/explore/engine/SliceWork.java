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
 * <p>{@link SuccessorMessage} defines the format of the messages, and {@link PartitionInbox} finds the new states.
 *
 * <p>Both phases depend only on their arguments, so Spark may repeat them. Neither thread-safe nor reentrant.
 */
public final class SliceWork {
    /** The number of received words to buffer before processing them. */
    private static final int MAX_BUFFERED_WORDS = 1 << 21;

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
    private final Violations violations = new Violations();

    /** Computes the successors of a chunk, and keeps the statistics, which it calls its tally. */
    private final Expansion expansion;

    /** The successors of the chunk that was expanded last. */
    private final Successors successors;

    /**
     * @param partitions a power of two; affects which trace is reported if several are shortest
     * @param slices at most {@code partitions}; does not affect the result
     * @throws IllegalArgumentException if {@code slices} is not 1 to {@code partitions}
     */
    public SliceWork(Model model, int partitions, int slices) {
        if (slices < 1 || slices > partitions) {
            throw new IllegalArgumentException("found " + slices + " slices, expected 1 to " + partitions);
        }
        this.model = model;
        this.partitions = partitions;
        this.partitionBits = Integer.numberOfTrailingZeros(partitions);
        this.slices = slices;
        this.keyWords = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.expansion = new Expansion(model, partitionBits, violations);
        this.successors = new Successors(keyWords, /* carriesPayload= */ payloadWords != 0);
    }

    /** The slice before the first level. */
    public Slice empty(int slice) {
        int firstPartition = firstPartitionOf(slice);
        int partitionCount = firstPartitionOf(slice + 1) - firstPartition;
        return new Slice(slice, firstPartition, partitionCount, model.actions().size());
    }

    private int firstPartitionOf(int slice) {
        return Slice.first(slice, slices, partitions);
    }

    /** The messages that carry the model's initial states to their slices. */
    public List<ShuffleMessage> initial() {
        expansion.initial(successors);
        Deque<ShuffleMessage> messages = new ArrayDeque<>();
        packMessages(messages);
        return new ArrayList<>(messages);
    }

    /** Creates an empty cache of the keys that a slice has sent. It saves sending a state again at a later level. */
    public SentKeys sent(int slice) {
        int log2OfSizeLimit = SentKeys.mostBits(slices, keyWords, partitions);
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
        sent.begin(slice.number, level);
        return new Outbox(slice, sent);
    }

    /** Whether the running expansion has met a violation. */
    boolean foundViolation() {
        // A state that breaks a property stops the expansion. A transition that breaks a property is only recorded.
        boolean hasViolatingState = violations.isStopped();
        return hasViolatingState || Violations.isSome(violations.step());
    }

    /** The messages of one expansion. They are computed on demand, one frontier chunk at a time, to save memory. */
    private final class Outbox implements Iterator<ShuffleMessage> {
        private final Slice slice;
        private final SentKeys sent;
        private final Deque<ShuffleMessage> ready = new ArrayDeque<>();

        /** The index of the next frontier chunk to expand. */
        private int chunk;

        /** Whether the last message, with the slice's statistics, has been added to {@link #ready}. */
        private boolean reportQueued;

        private Outbox(Slice slice, SentKeys sent) {
            this.slice = slice;
            this.sent = sent;
        }

        @Override
        public boolean hasNext() {
            while (ready.isEmpty() && !reportQueued) {
                if (chunk < slice.chunks.length && !violations.isStopped()) {
                    expansion.expand(
                            successors, slice.chunkPositions[chunk], slice.chunkSizes[chunk], slice.chunks[chunk]);
                    chunk++;
                    // Remove the successors that this slice has sent before.
                    sent.dropFrom(successors);
                    packMessages(ready);
                } else {
                    // The expansion has ended. Send the statistics to this slice itself, as its last message.
                    long ownAddress = ShuffleMessage.address(slice.number, ShuffleMessage.LAST);
                    ready.add(new ShuffleMessage(ownAddress, encodeReport()));
                    reportQueued = true;
                }
            }
            return !ready.isEmpty();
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

    /** Encodes the statistics and the violations of the expansion. */
    private long[] encodeReport() {
        return SliceReport.of(expansion.tally(), violations);
    }

    /** Packs the successors into one message per destination slice. */
    private void packMessages(Deque<ShuffleMessage> ready) {
        for (int slice = 0; slice < slices; slice++) {
            // The successors are sorted by partition, so all successors for one slice are adjacent.
            // start() gives the index of a partition's first successor.
            int from = successors.start(firstPartitionOf(slice));
            int end = successors.start(firstPartitionOf(slice + 1));
            if (from < end) {
                long[] words = SuccessorMessage.encode(successors, from, end, keyWords, payloadWords);
                // The sequence number is the position of the first state of the expanded chunk.
                long sequenceNumber = successors.first();
                long address = ShuffleMessage.address(slice, sequenceNumber);
                ready.add(new ShuffleMessage(address, words));
            }
        }
    }

    /** Builds the next slice from the previous one and its messages, which must be in address order. */
    public Slice accept(Slice before, Iterator<ShuffleMessage> messages) {
        // A slice has one entry of links for each of its partitions.
        int partitionCount = before.links.length;
        Slice next = new Slice(
                before.number,
                before.firstPartition,
                partitionCount,
                model.actions().size());
        PartitionInbox[] inboxes = newInboxes(before);
        receive(messages, inboxes, before.firstPartition, next);
        buildFrontier(inboxes, before, next);
        return next;
    }

    /** Sorts the successors in the messages into the inboxes, and stores the slice's own report in {@code next}. */
    private void receive(Iterator<ShuffleMessage> messages, PartitionInbox[] inboxes, int firstPartition, Slice next) {
        List<SuccessorMessage> buffered = new ArrayList<>();
        long bufferedWords = 0;
        while (messages.hasNext()) {
            ShuffleMessage message = messages.next();
            long sequenceNumber = ShuffleMessage.place(message.address());
            if (sequenceNumber == ShuffleMessage.LAST) {
                // This is the slice's message to itself, with the statistics of its expansion.
                next.report = message.words();
                continue;
            }
            buffered.add(new SuccessorMessage(message, keyWords, payloadWords));
            bufferedWords += message.words().length;
            if (bufferedWords > MAX_BUFFERED_WORDS) {
                deliver(buffered, inboxes, firstPartition);
                bufferedWords = 0;
            }
        }
        deliver(buffered, inboxes, firstPartition);
    }

    /** Builds the frontier of {@code next} from the unvisited states in the inboxes. */
    private void buildFrontier(PartitionInbox[] inboxes, Slice before, Slice next) {
        Frontier frontier = new Frontier();
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            // A Spool is a list of states, stored in segments. Each segment becomes one chunk.
            Spool unvisited = inboxes[partitionIndex].takeUnvisited(before, next, partitionIndex);
            frontier.add(before.firstPartition + partitionIndex, unvisited);
            // The inbox may be large. Replace it by an empty inbox, so that it can be garbage collected now.
            inboxes[partitionIndex] = new PartitionInbox(keyWords, payloadWords, /* expectedStates= */ 0);
        }
        frontier.storeIn(next);
    }

    /**
     * An empty inbox for each partition of the slice. Each inbox is sized for twice as many states as its partition had
     * in the last frontier.
     */
    private PartitionInbox[] newInboxes(Slice before) {
        PartitionInbox[] inboxes = new PartitionInbox[before.links.length];
        int[] frontierSizes = new int[inboxes.length];
        for (int chunk = 0; chunk < before.chunks.length; chunk++) {
            int partition = Links.partition(before.chunkPositions[chunk]);
            frontierSizes[partition - before.firstPartition] += before.chunkSizes[chunk];
        }
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            inboxes[partitionIndex] = new PartitionInbox(keyWords, payloadWords, 2 * frontierSizes[partitionIndex]);
        }
        return inboxes;
    }

    /** Delivers buffered messages one partition at a time, to keep that partition's table in the CPU cache. */
    private void deliver(List<SuccessorMessage> buffered, PartitionInbox[] inboxes, int firstPartition) {
        for (int partitionIndex = 0; partitionIndex < inboxes.length; partitionIndex++) {
            for (SuccessorMessage message : buffered) {
                // This delivers only the message's successors that belong to this partition.
                message.deliverTo(inboxes[partitionIndex], firstPartition + partitionIndex, partitionBits);
            }
        }
        buffered.clear();
    }

    /** Collects the chunks of the next frontier from all partitions, with the position of each chunk's first state. */
    private static final class Frontier {
        private final List<Spool.Segment> chunks = new ArrayList<>();
        private final List<Long> chunkPositions = new ArrayList<>();

        private void add(int partition, Spool states) {
            for (Spool.Segment segment : states.segments()) {
                chunks.add(segment);
                chunkPositions.add(Links.position(partition, segment.first()));
            }
        }

        private void storeIn(Slice next) {
            next.chunkPositions =
                    chunkPositions.stream().mapToLong(Long::longValue).toArray();
            next.chunkSizes = chunks.stream().mapToInt(Spool.Segment::records).toArray();
            next.chunks = chunks.stream().map(Spool.Segment::trimmed).toArray(long[][]::new);
        }
    }
}
