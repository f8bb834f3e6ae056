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

    /** The length in longs of an encoded state, unless it varies; 0 if a state fits into its key of one long. */
    private final int payloadWords;

    /** The {@link StatePosition} of the chunk's first state. The other states of the chunk follow it. */
    private long chunkPosition;

    /** The index in the chunk of the state that is being expanded. */
    private int parentIndex;

    /** The number of transitions that this state has had so far. */
    private int transitionCount;

    ChunkExpander(Model model, int partitionBits, FirstViolations violations) {
        this.expander = model.expander();
        this.violations = violations;
        this.payloadWords = model.payloadWords();
        this.statesVaryInLength = payloadWords == Model.VARIABLE;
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
        int fixedLength = payloadWords == 0 ? 1 : payloadWords;
        int offset = 0;
        for (int i = 0; i < stateCount; i++) {
            int length = statesVaryInLength ? (int) words[offset++] : fixedLength;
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
        transitionCount = 0;
    }

    private void expandLoadedState(int indexInChunk) {
        parentIndex = indexInChunk;
        transitionCount = 0;
        statistics.beginState();
        expander.expand(this);
        if (transitionCount > SuccessorOrigin.MAX_ORDINALS) {
            throw new IllegalStateException("a state has more than " + SuccessorOrigin.MAX_ORDINALS + " successors");
        }
        statistics.transitions += transitionCount;
    }

    /** Collects a successor that fits into one long, which also serves as its key. */
    @Override
    public void successor(int action, long key) {
        long origin = SuccessorOrigin.pack(parentIndex, transitionCount, action);
        countTransition(action);
        collector.add(origin, key);
    }

    /**
     * Collects a successor that is encoded in {@code words}. Its key, which identifies it, is the pair of {@code hi}
     * and {@code lo}, or only {@code lo} if keys have one word.
     *
     * @throws IllegalArgumentException if the model's states have a fixed length, and {@code length} differs
     */
    @Override
    public void successor(int action, long hi, long lo, long[] words, int from, int length) {
        if (!statesVaryInLength && length != payloadWords) {
            throw new IllegalArgumentException("a state of " + length + " words instead of " + payloadWords);
        }
        long origin = SuccessorOrigin.pack(parentIndex, transitionCount, action);
        countTransition(action);
        collector.add(origin, hi, lo, words, from, length);
    }

    /** Counts a transition that leads back to the state being expanded, and so has no new successor. */
    @Override
    public void selfLoop(int action) {
        countTransition(action);
    }

    /** Records a transition that violates a property. */
    @Override
    public void violatingTransition(int action, String property) {
        violations.recordBadStep(chunkPosition + parentIndex, transitionCount);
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
        transitionCount++;
        statistics.countAction(action);
    }
}
