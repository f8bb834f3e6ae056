package dev.pagetwin.checker.model.explore.engine;

/**
 * Computes the successors of states, for one thread of a breadth-first search. The states come in <em>chunks</em>,
 * which are arrays of consecutive encoded states.
 *
 * <p>For each state, this class calls the model's {@link Expander}. The expander reports each transition (an edge from
 * that state to a successor) by calling back one of this class's {@link Sink} methods. Their parameter {@code action}
 * is the number of the operation that the transition runs. These methods count the transitions, record violations, and
 * collect the successors in a {@link SuccessorBatch}.
 */
final class ChunkExpander implements Sink {
    private final Expander expander;

    /** Records the states and transitions that break a property. */
    private final FirstViolations violations;

    private final LevelCounts statistics;
    private final SuccessorCollector collector;
    private final boolean statesVaryInLength;

    /** The length in longs of each state in a chunk. Unused if the states vary in length. */
    private final int fixedStateWords;

    /** The {@link Model#payloadWords}, only for checking the length of the successors. */
    private final int expectedPayloadWords;

    /** Where the chunk's first state is in its level, as a {@link StatePosition}. Add i to get that of state i. */
    private long chunkPosition;

    /** The index in the chunk of the state that is being expanded. */
    private int parentIndex;

    /** A state's transitions are numbered from 0, as the expander reports them. This is the number of the next. */
    private int nextOrdinal;

    ChunkExpander(Model model, int partitionBits, FirstViolations violations) {
        this.expander = model.expander();
        this.violations = violations;
        this.expectedPayloadWords = model.payloadWords();
        this.statesVaryInLength = expectedPayloadWords == Model.VARIABLE;
        boolean stateIsSingleLong = expectedPayloadWords == 0; // such a state is its own key, and needs no payload
        this.fixedStateWords = stateIsSingleLong ? 1 : expectedPayloadWords;
        this.collector = new SuccessorCollector(model, partitionBits);
        this.statistics =
                new LevelCounts(model.actions().size(), model.counters().size());
    }

    LevelCounts statistics() {
        return statistics;
    }

    /**
     * Puts the initial states into the batch. The expander reports them as if they were successors. They are not
     * reached by real transitions, so the statistics are cleared afterwards.
     */
    void collectInitialStates(SuccessorBatch batch) {
        beginChunk(batch, /* position= */ 0);
        expander.emitInitialStates(this);
        collector.endChunk();
        statistics.clear();
    }

    /**
     * Expands a chunk, and puts the successors into the batch. Stops early at a state that violates a property.
     *
     * @param position the position of the chunk's first state
     * @param stateCount the number of states in the chunk
     * @param words the encoded states. If they vary in length, each is preceded by its length
     */
    void expand(SuccessorBatch batch, long position, int stateCount, long[] words) {
        beginChunk(batch, position);
        int offset = 0;
        for (int i = 0; i < stateCount; i++) {
            int length = fixedStateWords;
            if (statesVaryInLength) {
                length = (int) words[offset];
                offset++;
            }
            expander.load(words, offset, length);
            if (expander.violation() != null) {
                violations.recordBadState(chunkPosition + i);
                break;
            }
            expandLoadedState(i);
            offset += length;
        }
        collector.endChunk();
    }

    private void beginChunk(SuccessorBatch batch, long position) {
        collector.beginChunk(batch, position);
        chunkPosition = position;
        parentIndex = 0;
        nextOrdinal = 0;
    }

    private void expandLoadedState(int indexInChunk) {
        parentIndex = indexInChunk;
        nextOrdinal = 0;
        statistics.beginState();
        expander.expand(this);
        int transitionCount = nextOrdinal;
        // A SuccessorOrigin has only a limited number of bits for the ordinal.
        if (transitionCount > SuccessorOrigin.MAX_TRANSITIONS) {
            throw new IllegalStateException("a state has more than " + SuccessorOrigin.MAX_TRANSITIONS + " successors");
        }
        statistics.transitions += transitionCount;
    }

    /** Collects a successor that fits into one long, which also serves as its key. */
    @Override
    public void successor(int action, long key) {
        long origin = originOfNextTransition(action);
        countTransition(action);
        collector.addKeyOnly(origin, key);
    }

    /**
     * Collects a successor that is encoded in {@code words}. The search recognises a state by its key, which is either
     * a hash of 128 bits in two halves, or a unique number in {@code keyLow}.
     *
     * @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs
     */
    @Override
    public void successor(int action, long keyHigh, long keyLow, long[] words, int from, int length) {
        if (!statesVaryInLength && length != expectedPayloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + expectedPayloadWords);
        }
        long origin = originOfNextTransition(action);
        countTransition(action);
        collector.add(origin, keyHigh, keyLow, words, from, length);
    }

    /**
     * Says how a successor is reached: from which state, and by which of its transitions. A trace is built of these.
     */
    private long originOfNextTransition(int action) {
        return SuccessorOrigin.pack(parentIndex, nextOrdinal, action);
    }

    /** Counts a transition that leads back to the state being expanded, and so has no new successor. */
    @Override
    public void selfLoop(int action) {
        countTransition(action);
    }

    /** Records a transition that violates a property. */
    @Override
    public void violatingTransition(int action, String property) {
        violations.recordBadStep(chunkPosition + parentIndex, nextOrdinal);
        countTransition(action);
    }

    /** Records that the state being expanded cannot make progress, as in a deadlock. */
    @Override
    public void stateStalls(String reason) {
        violations.recordStalledState(chunkPosition + parentIndex);
    }

    /** Increments one of the model's own coverage counters. */
    @Override
    public void count(int counter) {
        statistics.counters[counter]++;
    }

    private void countTransition(int action) {
        nextOrdinal++;
        statistics.countAction(action);
    }
}
