package dev.pagetwin.checker.model.explore.engine;

import java.util.Arrays;

/**
 * Expands one chunk of the frontier at a time, for one thread. A chunk is an array of consecutive encoded states.
 *
 * <p>For each state, this class calls the model's {@link Expander}, and is itself the {@link Sink} that receives the
 * successors. It counts the transitions, records violations, drops most duplicates, and collects the remaining
 * successors. At the end of the chunk it sorts them by hash partition into a {@link Successors} batch, which
 * {@link SliceWork} sends to the slices that own them.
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
    private final Violations violations;
    private final Tally tally;

    /** The length of a key in longs: 1 or 2. */
    private final int keyWords;

    /** The model's {@link Model#payloadWords}: 0 if a state is its own key, else a length or {@code VARIABLE}. */
    private final int payloadWords;

    /** Log2 of the number of partitions. */
    private final int partitionBits;

    /** How many of the collected successors belong to each partition. */
    private final int[] countByPartition;

    /** A direct-mapped cache of the keys that this chunk has produced, to drop duplicates early. */
    private final long[] recentKeys;

    /** For each action, the {@link #stateSerial} of the last state in which it was taken. */
    private final long[] lastCountedState;

    // The successors collected so far, in parallel arrays. An origin is packed by Successors.origin.
    private long[] keys;
    private long[] origins;
    private int[] payloadOffsets;
    private int successorCount;

    /** The batch for this chunk. Payloads go into it at once, and keys and origins at the chunk's end. */
    private Successors batchInProgress;

    /** The position of the chunk's first state in its level. */
    private long firstPosition;

    /** The index in the chunk of the state that is being expanded. */
    private int parent;

    /** The number of transitions that this state has emitted so far. */
    private int nextOrdinal;

    /** Grows by one with each expanded state, so that an action counts as enabled once per state. */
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
        this.batchInProgress = new Successors(keyWords, payloadWords != 0);
    }

    Tally tally() {
        return tally;
    }

    /** Puts the initial states into the batch, and counts nothing. */
    void initial(Successors batch) {
        begin(batch, /* firstParent= */ 0);
        expander.initial(this);
        finish();
        tally.clear();
    }

    /** Puts the successors of {@code states} states, starting at {@code position}, into the batch. */
    void expand(Successors batch, long position, int states, long[] words) {
        begin(batch, position);
        int at = 0;
        for (int i = 0; i < states; i++) {
            // A state without a payload is its one-word key.
            int length = payloadWords > 0 ? payloadWords : 1;
            if (payloadWords == Model.VARIABLE) {
                // A state of variable length is preceded by its length.
                length = (int) words[at++];
            }
            if (!expandState(i, words, at, length)) {
                break;
            }
            at += length;
        }
        finish();
    }

    /** Expands the state with this index in the chunk. Returns false if the state itself violates a property. */
    private boolean expandState(int state, long[] words, int at, int length) {
        expander.load(words, at, length);
        if (expander.violation() != null) {
            violations.badState(firstPosition + state);
            return false;
        }
        parent = state;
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
        parent = 0;
        nextOrdinal = 0;
        successorCount = 0;
        Arrays.fill(countByPartition, 0);
        Arrays.fill(recentKeys, 0);
    }

    private void finish() {
        batchInProgress.fill(keys, origins, payloadOffsets, successorCount, countByPartition, partitionBits);
    }

    /** Collects a successor that is its own key. */
    @Override
    public void next(int action, long key) {
        int successorOrdinal = nextOrdinal++;
        countTransition(action);
        long hash = Hash.of(key);
        // A duplicate within a chunk is safe to drop: the earlier copy arrives first. Zero marks an empty slot, so a
        // zero key is never dropped.
        int slot = (int) hash & (RECENT_SLOTS - 1);
        if (recentKeys[slot] == key && key != 0) {
            return;
        }
        recentKeys[slot] = key;
        int index = successorCount;
        if (index == origins.length) {
            grow();
        }
        keys[index] = key;
        origins[index] = Successors.origin(parent, successorOrdinal, action);
        countByPartition[Hash.partition(hash, partitionBits)]++;
        successorCount = index + 1;
    }

    /**
     * Collects a successor with the key {@code hi}, {@code lo}, and with its payload in {@code words}.
     *
     * @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs
     */
    @Override
    public void next(int action, long hi, long lo, long[] words, int from, int length) {
        if (payloadWords >= 0 && length != payloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + payloadWords);
        }
        int successorOrdinal = nextOrdinal++;
        countTransition(action);
        long hash = keyWords == 1 ? Hash.of(lo) : Hash.of(hi, lo);
        int slot = (int) hash & (RECENT_SLOTS - 1);
        if (checkAndStoreRecent(slot, hi, lo)) {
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
        origins[index] = Successors.origin(parent, successorOrdinal, action);
        if (payloadWords != 0) {
            // carry() copies the payload into the batch, and returns its offset there.
            payloadOffsets[index] = batchInProgress.carry(words, from, length, payloadWords == Model.VARIABLE);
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
        boolean same = recentKeys[2 * slot] == hi && recentKeys[2 * slot + 1] == lo && (hi | lo) != 0;
        recentKeys[2 * slot] = hi;
        recentKeys[2 * slot + 1] = lo;
        return same;
    }

    /** Counts the action as taken. Also counts it as enabled, but only once per state. */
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
        if (payloadOffsets.length > 0) {
            payloadOffsets = Arrays.copyOf(payloadOffsets, size);
        }
    }

    @Override
    public void stays(int action) {
        nextOrdinal++;
        countTransition(action);
    }

    @Override
    public void broken(int action, String property) {
        violations.badStep(firstPosition + parent, nextOrdinal++);
        countTransition(action);
    }

    @Override
    public void stalls(String reason) {
        violations.stalledState(firstPosition + parent);
    }

    @Override
    public void count(int counter) {
        tally.counters[counter]++;
    }
}
