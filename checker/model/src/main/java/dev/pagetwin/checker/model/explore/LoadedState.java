package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.encoding.MachineDecoder;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The specification's state from which a search takes every operation. A variant is a changed form of an action's
 * operation: with a race, or with another allocation failing.
 */
final class LoadedState {
    /** The initial state is emitted like a successor of a state at this depth. */
    private static final int DEPTH_BEFORE_INITIAL_STATE = -1;

    private final ActionTable actionTable;
    private final MachineDecoder decoder;

    /** The number of words at the start of an encoded state that hold its depth: 1 with a depth limit, else 0. */
    private final int depthWords;

    private Machine machine;
    private int depth;

    /** Null while the action's operation is taken unchanged. */
    private @Nullable Op variant;

    LoadedState(ExplorationSettings settings, ActionTable actionTable) {
        Bounds bounds = settings.preset().bounds();
        this.actionTable = actionTable;
        this.decoder = new MachineDecoder(bounds);
        this.depthWords = settings.depth() == ExplorationSettings.NO_DEPTH_LIMIT ? 0 : 1;
        this.machine = Machine.boot(bounds);
    }

    /** Returns the number of words read. */
    int decode(long[] words, int from, int length) {
        depth = depthWords == 0 ? 0 : (int) words[from];
        machine = decoder.decode(words, from + depthWords, length - depthWords);
        return depthWords + decoder.wordsRead();
    }

    void setMachine(Machine state) {
        machine = state;
    }

    Machine machine() {
        return machine;
    }

    int depthWords() {
        return depthWords;
    }

    /** The number of steps from the initial state; always 0 if the search has no depth limit. */
    int depth() {
        return depth;
    }

    int successorDepth() {
        return depth + 1;
    }

    /** Call this before emitting the initial state, so that {@link #successorDepth} gives 0 for that state. */
    void prepareForInitialState() {
        depth = DEPTH_BEFORE_INITIAL_STATE;
    }

    void beginVariant(Op changedOp) {
        variant = changedOp;
    }

    void endVariant() {
        variant = null;
    }

    boolean isTakingVariant() {
        return variant != null;
    }

    Op currentOp(int action) {
        Op changedOp = variant;
        return changedOp == null ? actionTable.op(action) : changedOp;
    }
}
