package dev.pagetwin.checker.model.explore;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;

/**
 * Lets an exhaustive search try many steps from one state of the implementation, a model {@link Kernel}. The search
 * ({@link PairExpander}) loads a state, and takes every possible step from it. This class keeps a snapshot of that
 * <em>loaded</em> state, and returns the kernel to it between steps.
 */
final class LoadedKernel {
    private final Kernel kernel;
    private final Snapshot bootSnapshot;
    private Snapshot loadedSnapshot;

    /** Whether the kernel may have left the loaded state, and must be restored before the next step. */
    private boolean mayHaveChanged;

    /** @param kernel a kernel that has just booted */
    LoadedKernel(Kernel kernel) {
        this.kernel = kernel;
        this.bootSnapshot = kernel.snapshot();
        this.loadedSnapshot = bootSnapshot;
    }

    /** Puts the kernel into its state at boot, and returns the snapshot of that state. */
    Snapshot restoreBootState() {
        kernel.restore(bootSnapshot);
        return bootSnapshot;
    }

    /** Decodes a snapshot, and puts the kernel into that state. */
    void load(long[] words, int from, int length) {
        loadedSnapshot = Snapshot.unpacked(words, from, length);
        restore();
    }

    /** Returns the kernel to the loaded state. */
    void restore() {
        kernel.restore(loadedSnapshot);
    }

    /** Returns the kernel to the loaded state if it may have left it. Assumes that the next step changes the kernel. */
    void prepareForStep() {
        if (mayHaveChanged) {
            restore();
        }
        mayHaveChanged = true;
    }

    void setNeedsRestore(boolean value) {
        mayHaveChanged = value;
    }

    boolean isInLoadedState() {
        return kernel.isAt(loadedSnapshot);
    }

    /** The kernel's state now. If nothing has changed, the result is the loaded snapshot itself. */
    Snapshot currentSnapshot() {
        return kernel.snapshot(loadedSnapshot);
    }

    /** Whether a result of {@link #currentSnapshot} shows no change. */
    boolean isLoadedSnapshot(Snapshot snapshot) {
        return snapshot == loadedSnapshot;
    }

    /** A copy of the current data of the design, the replaceable part of the kernel that is under test. */
    long[] saveDesignState() {
        return kernel.designState().save();
    }
}
