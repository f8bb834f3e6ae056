package dev.pagetwin.checker.model.explore.engine;

/**
 * Runs the model's {@link Expander} on chunks, arrays of consecutive encoded states, for one thread. As its
 * {@link Sink}, it counts transitions, records violations, and collects the successors in a {@link SuccessorBatch}.
 */
final class ChunkExpander implements Sink {
    private final Expander expander;

    private final FirstViolations violations;

    private final LevelCounts statistics;
    private final SuccessorCollector collector;
    private final boolean statesVaryInLength;

    /** In longs. Unused if the states vary in length. */
    private final int fixedStateWords;

    private final int expectedPayloadWords;

    /** The {@link StatePosition} of the chunk's first state. */
    private long chunkPosition;

    private int parentIndex;

    /** A state's transitions are numbered from 0, as the expander reports them. */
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

    /** Initial states are not reached by real transitions, so the statistics are cleared afterwards. */
    void collectInitialStates(SuccessorBatch batch) {
        beginChunk(batch, /* position= */ 0);
        expander.emitInitialStates(this);
        collector.endChunk();
        statistics.clear();
    }

    /** Stops early at a state that violates a property. States that vary in length are each preceded by it. */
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

    @Override
    public void successor(int action, long key) {
        long origin = originOfNextTransition(action);
        countTransition(action);
        collector.addKeyOnly(origin, key);
    }

    /**
     * The key is either a hash of 128 bits in two halves, or a unique number in {@code keyLow}.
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

    private long originOfNextTransition(int action) {
        return SuccessorOrigin.pack(parentIndex, nextOrdinal, action);
    }

    @Override
    public void selfLoop(int action) {
        countTransition(action);
    }

    @Override
    public void violatingTransition(int action, String property) {
        violations.recordBadStep(chunkPosition + parentIndex, nextOrdinal);
        countTransition(action);
    }

    @Override
    public void stateStalls(String reason) {
        violations.recordStalledState(chunkPosition + parentIndex);
    }

    @Override
    public void count(int counter) {
        statistics.counters[counter]++;
    }

    private void countTransition(int action) {
        nextOrdinal++;
        statistics.countAction(action);
    }
}
