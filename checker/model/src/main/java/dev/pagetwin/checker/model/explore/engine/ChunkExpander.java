package dev.pagetwin.checker.model.explore.engine;

/**
 * Computes the successors of states, for one thread of a breadth-first search. The states come in <em>chunks</em>,
 * which are arrays of consecutive encoded states.
 *
 * <p>For each state, this class calls the model's {@link Expander}. The expander reports each transition (an edge from
 * that state to a successor) by calling back one of this class's {@link Sink} methods. These methods count the
 * transitions, record violations, and collect the successors in a {@link SuccessorBatch}.
 *
 * <p>A transition has two numbers. Its <em>action</em> says which operation it runs. Its <em>ordinal</em> is its index
 * among the transitions of its state. A state has a <em>key</em> of one or two longs, which identifies it, and may have
 * a <em>payload</em>, its full encoding.
 */
final class ChunkExpander implements Sink {
    private final Expander expander;

    /** Records the states and transitions that break a property. */
    private final FirstViolations violations;

    /** The statistics: counts of transitions and actions, and the model's own counters. */
    private final LevelCounts tally;

    private final SuccessorCollector collector;

    /**
     * The length of a payload in longs. It is 0 if states have no payload, because a one-word key holds the whole
     * state. It is {@link Model#VARIABLE}, which is negative, if payloads differ in length.
     */
    private final int payloadWords;

    /** For each action, the {@link #stateSerial} of the last state that had a transition with this action. */
    private final long[] lastCountedState;

    /** The position of the chunk's first state. A position identifies a state within its level of the search. */
    private long firstPosition;

    /** The index in the chunk of the state that is being expanded. */
    private int parentIndex;

    /** The number of transitions that the state being expanded has emitted so far. */
    private int nextOrdinal;

    /** A serial number of the state being expanded, by which {@link #countTransition} tells states apart. */
    private long stateSerial;

    ChunkExpander(Model model, int partitionBits, FirstViolations violations) {
        this.expander = model.expander();
        this.violations = violations;
        this.payloadWords = model.payloadWords();
        this.collector = new SuccessorCollector(model, partitionBits);
        this.tally = new LevelCounts(model.actions().size(), model.counters().size());
        this.lastCountedState = new long[model.actions().size()];
    }

    LevelCounts tally() {
        return tally;
    }

    /**
     * Puts the initial states into the batch. The expander reports them as if they were successors. They are not
     * reached by real transitions, so the statistics are cleared afterwards.
     */
    void initial(SuccessorBatch batch) {
        beginChunk(batch, /* chunkPosition= */ 0);
        expander.emitInitialStates(this);
        collector.endChunk();
        tally.clear();
    }

    /**
     * Expands a chunk, and puts the successors into the batch. Stops early at a state that violates a property.
     *
     * @param position the position of the chunk's first state
     * @param stateCount the number of states in the chunk
     * @param words the encoded states
     */
    void expand(SuccessorBatch batch, long position, int stateCount, long[] words) {
        beginChunk(batch, position);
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
        collector.endChunk();
    }

    /** Expands the state with this index in the chunk. Returns false if the state itself violates a property. */
    private boolean expandState(int indexInChunk, long[] words, int offset, int length) {
        expander.load(words, offset, length);
        if (expander.violation() != null) {
            violations.recordBadState(firstPosition + indexInChunk);
            return false;
        }
        parentIndex = indexInChunk;
        nextOrdinal = 0;
        stateSerial++;
        expander.expand(this);
        if (nextOrdinal > SuccessorBatch.MAX_ORDINALS) {
            throw new IllegalStateException("a state has more than " + SuccessorBatch.MAX_ORDINALS + " successors");
        }
        tally.transitions += nextOrdinal;
        return true;
    }

    private void beginChunk(SuccessorBatch batch, long chunkPosition) {
        collector.beginChunk(batch, chunkPosition);
        firstPosition = chunkPosition;
        parentIndex = 0;
        nextOrdinal = 0;
    }

    /** Collects a successor whose one-word key is the whole state. */
    @Override
    public void successor(int action, long key) {
        int ordinal = nextOrdinal++;
        countTransition(action);
        long origin = SuccessorBatch.packOrigin(parentIndex, ordinal, action);
        collector.add(origin, key);
    }

    /**
     * Collects a successor whose payload is in {@code words}. The two words of its key are {@code hi} and {@code lo}.
     * If keys have only one word, {@code hi} is ignored.
     *
     * @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs
     */
    @Override
    public void successor(int action, long hi, long lo, long[] words, int from, int length) {
        boolean hasFixedLength = payloadWords >= 0;
        if (hasFixedLength && length != payloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + payloadWords);
        }
        int ordinal = nextOrdinal++;
        countTransition(action);
        long origin = SuccessorBatch.packOrigin(parentIndex, ordinal, action);
        collector.add(origin, hi, lo, words, from, length);
    }

    /**
     * Counts a transition of an action. If it is the action's first transition from the current state, also counts the
     * state as one in which the action is enabled.
     */
    private void countTransition(int action) {
        tally.transitionsByAction[action]++;
        if (lastCountedState[action] != stateSerial) {
            lastCountedState[action] = stateSerial;
            tally.statesEnablingAction[action]++;
        }
    }

    /** Counts a transition that leads back to the state being expanded, and so has no new successor. */
    @Override
    public void selfLoop(int action) {
        nextOrdinal++;
        countTransition(action);
    }

    /** Records a transition that violates a property. */
    @Override
    public void violatingTransition(int action, String property) {
        violations.recordBadStep(firstPosition + parentIndex, nextOrdinal++);
        countTransition(action);
    }

    /** Records that the state being expanded cannot make progress, as in a deadlock. */
    @Override
    public void stateStalls(String reason) {
        violations.recordStalledState(firstPosition + parentIndex);
    }

    @Override
    public void count(int counter) {
        tally.counters[counter]++;
    }
}
