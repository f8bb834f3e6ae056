package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * Computes successors for one thread of a breadth-first search. The <em>frontier</em> holds the states that are still
 * to be expanded. It comes in <em>chunks</em>, which are arrays of consecutive encoded states.
 *
 * <p>For each state, this class calls the model's {@link Expander}, and is itself the {@link Sink} that receives the
 * successors. It counts the transitions, records violations, drops most duplicates, and collects the remaining
 * successors. At the end of the chunk it sorts them into a {@link Successors} batch by their <em>partition</em>, which
 * a few bits of their hash decide. {@link SliceWork} then sends each successor to the worker that owns its partition.
 *
 * <p>A state's <em>key</em> identifies it, and its <em>payload</em> is its full encoding. A successor's <em>origin</em>
 * says how it was reached: from which state of the chunk, by which action (the number of an operation), and with which
 * <em>ordinal</em>. The ordinal numbers the transitions of one state: 0, 1, 2 and so on.
 */
final class Expansion implements Sink {
    /** The number of entries in {@link #recentKeys}; a power of two. */
    private static final int RECENT_SLOTS = 1 << 13;

    /** The number of successors for which the arrays have room at first. */
    private static final int INITIAL_CAPACITY = 1 << 10;

    private final Expander expander;

    /** Records the states and transitions that break a property. */
    private final Violations violations;

    /** The statistics: counts of transitions and actions, and the model's own counters. */
    private final Tally tally;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    /**
     * The length of a payload in longs. It is 0 if a key is the whole state, and the negative value
     * {@link Model#VARIABLE} if states differ in length.
     */
    private final int payloadWords;

    /** Log2 of the number of partitions. */
    private final int partitionBits;

    /** How many of the collected successors belong to each partition. */
    private final int[] countByPartition;

    /** A direct-mapped cache of the keys that this chunk has produced, to drop duplicates early. */
    private final long[] recentKeys;

    /** For each action, the {@link #stateSerial} of the last state in which it was taken. */
    private final long[] lastCountedState;

    // The successors collected so far, in parallel arrays: the key of each, its origin packed into one long, and where
    // its payload starts in the batch.
    private long[] keys;
    private long[] origins;
    private int[] payloadOffsets;
    private int successorCount;

    /** The batch for this chunk. Payloads go into it at once, and keys and origins at the chunk's end. */
    private Successors batchInProgress;

    /** The number that identifies the chunk's first state in the frontier. The next states have the next numbers. */
    private long firstPosition;

    /** The index in the chunk of the state that is being expanded. */
    private int parentIndex;

    /** The number of transitions that the state being expanded has emitted so far. */
    private int nextOrdinal;

    /** A serial number of the state being expanded, by which {@link #countTransition} tells states apart. */
    private long stateSerial;

    Expansion(Model model, int partitionBits, Violations violations) {
        this.expander = model.expander();
        this.violations = violations;
        this.keyWords = model.keys().words();
        this.payloadWords = model.payloadWords();
        this.partitionBits = partitionBits;
        this.countByPartition = new int[1 << partitionBits];
        this.recentKeys = new long[RECENT_SLOTS * keyWords];
        this.tally = new Tally(model.actions().size(), model.counters().size());
        this.lastCountedState = new long[model.actions().size()];
        this.keys = new long[keyWords * INITIAL_CAPACITY];
        this.origins = new long[INITIAL_CAPACITY];
        this.payloadOffsets = new int[payloadWords == 0 ? 0 : INITIAL_CAPACITY];
        this.batchInProgress = new Successors(keyWords, /* carriesPayload= */ payloadWords != 0);
    }

    Tally tally() {
        return tally;
    }

    /** Puts the initial states into the batch. They arrive like successors, so the counts are cleared afterwards. */
    void initial(Successors batch) {
        begin(batch, /* firstParent= */ 0);
        expander.initial(this);
        finish();
        tally.clear();
    }

    /** Expands a chunk, and puts the successors into the batch. Stops early at a state that violates a property.
     *
     * @param position the position of the chunk's first state
     * @param stateCount the number of states in the chunk
     * @param words the encoded states */
    void expand(Successors batch, long position, int stateCount, long[] words) {
        begin(batch, position);
        int offset = 0;
        for (int i = 0; i < stateCount; i++) {
            // A state without a payload is its one-word key.
            int length = payloadWords > 0 ? payloadWords : 1;
            if (payloadWords == Model.VARIABLE) {
                // A state of variable length is preceded by its length.
                length = (int) words[offset++];
            }
            boolean isValidState = expandState(i, words, offset, length);
            if (!isValidState) {
                break;
            }
            offset += length;
        }
        finish();
    }

    /** Expands the state with this index in the chunk. Returns false if the state itself violates a property. */
    private boolean expandState(int state, long[] words, int offset, int length) {
        expander.load(words, offset, length);
        if (expander.violation() != null) {
            violations.badState(firstPosition + state);
            return false;
        }
        parentIndex = state;
        nextOrdinal = 0;
        stateSerial++;
        expander.expand(this);
        if (nextOrdinal > Successors.MAX_ORDINALS) {
            throw new IllegalStateException("a state has more than " + Successors.MAX_ORDINALS + " successors");
        }
        tally.transitions += nextOrdinal;
        return true;
    }

    private void begin(Successors batch, long firstParent) {
        batchInProgress = batch;
        batchInProgress.begin(firstParent);
        firstPosition = firstParent;
        parentIndex = 0;
        nextOrdinal = 0;
        successorCount = 0;
        Arrays.fill(countByPartition, 0);
        Arrays.fill(recentKeys, 0);
    }

    private void finish() {
        batchInProgress.fill(keys, origins, payloadOffsets, successorCount, countByPartition, partitionBits);
    }

    /** The slot of {@link #recentKeys} for a hash: the lowest bits of the hash. */
    private static int recentSlotOf(long hash) {
        return (int) hash & (RECENT_SLOTS - 1);
    }

    /** Collects a successor whose one-word key is the whole state. */
    @Override
    public void next(int action, long key) {
        int successorOrdinal = nextOrdinal++;
        countTransition(action);
        long hash = Hash.of(key);
        // Drop a key that this chunk has just produced. The search would keep only its first copy anyway. Zero marks an
        // empty slot of the cache, so a zero key is never dropped.
        int slot = recentSlotOf(hash);
        if (recentKeys[slot] == key && key != 0) {
            return;
        }
        recentKeys[slot] = key;
        int index = successorCount;
        if (index == origins.length) {
            grow();
        }
        keys[index] = key;
        origins[index] = Successors.origin(parentIndex, successorOrdinal, action);
        countByPartition[Hash.partition(hash, partitionBits)]++;
        successorCount = index + 1;
    }

    /**
     * Collects a successor whose payload is in {@code words}. The two words of its key are {@code hi} and {@code lo}.
     * If keys have only one word, {@code hi} is ignored.
     *
     * @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs
     */
    @Override
    public void next(int action, long hi, long lo, long[] words, int from, int length) {
        boolean hasFixedLength = payloadWords >= 0;
        if (hasFixedLength && length != payloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + payloadWords);
        }
        int successorOrdinal = nextOrdinal++;
        countTransition(action);
        long hash = keyWords == 1 ? Hash.of(lo) : Hash.of(hi, lo);
        int slot = recentSlotOf(hash);
        boolean isDuplicate = checkAndStoreRecent(slot, hi, lo);
        if (isDuplicate) {
            return;
        }
        int index = successorCount;
        if (index == origins.length) {
            grow();
        }
        if (keyWords == 2) {
            keys[2 * index] = hi;
            keys[2 * index + 1] = lo;
        } else {
            keys[index] = lo;
        }
        origins[index] = Successors.origin(parentIndex, successorOrdinal, action);
        if (payloadWords != 0) {
            boolean hasVariableLength = payloadWords == Model.VARIABLE;
            // carry() copies the payload into the batch, and returns its offset there.
            payloadOffsets[index] = batchInProgress.carry(words, from, length, hasVariableLength);
        }
        countByPartition[Hash.partition(hash, partitionBits)]++;
        successorCount = index + 1;
    }

    /**
     * Whether the cache slot holds this key already. Stores the key there in any case. Zero marks an empty slot, so a
     * zero key never counts as recent.
     */
    private boolean checkAndStoreRecent(int slot, long hi, long lo) {
        if (keyWords == 1) {
            boolean same = recentKeys[slot] == lo && lo != 0;
            recentKeys[slot] = lo;
            return same;
        }
        boolean isZeroKey = (hi | lo) == 0;
        boolean same = recentKeys[2 * slot] == hi && recentKeys[2 * slot + 1] == lo && !isZeroKey;
        recentKeys[2 * slot] = hi;
        recentKeys[2 * slot + 1] = lo;
        return same;
    }

    /**
     * Counts a transition. One action may have several transitions from a state. {@code taken} counts them all, and
     * {@code enabled} counts the states in which the action has any.
     */
    private void countTransition(int action) {
        tally.taken[action]++;
        if (lastCountedState[action] != stateSerial) {
            lastCountedState[action] = stateSerial;
            tally.enabled[action]++;
        }
    }

    /** Enlarges the arrays of successors by half. */
    private void grow() {
        int size = origins.length + origins.length / 2;
        keys = Arrays.copyOf(keys, size * keyWords);
        origins = Arrays.copyOf(origins, size);
        // This array stays empty if states have no payload.
        if (payloadOffsets.length > 0) {
            payloadOffsets = Arrays.copyOf(payloadOffsets, size);
        }
    }

    /** Counts a transition that leads back to the state being expanded, and so has no new successor. */
    @Override
    public void stays(int action) {
        nextOrdinal++;
        countTransition(action);
    }

    /** Records a transition that violates a property. */
    @Override
    public void broken(int action, String property) {
        violations.badStep(firstPosition + parentIndex, nextOrdinal++);
        countTransition(action);
    }

    /** Records that the state being expanded cannot make progress, as in a deadlock. */
    @Override
    public void stalls(String reason) {
        violations.stalledState(firstPosition + parentIndex);
    }

    @Override
    public void count(int counter) {
        tally.counters[counter]++;
    }
}
