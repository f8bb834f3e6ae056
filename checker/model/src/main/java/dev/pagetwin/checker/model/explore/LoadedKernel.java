package dev.pagetwin.checker.model.explore;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;

/**
 * The implementation's half of the state that a {@link PairExpander} is expanding. Every step starts from this state,
 * so this class keeps a snapshot of it, and returns the kernel to it between steps.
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

    /** Returns the kernel to its state at boot, and returns that state. */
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

    /** Returns the kernel to the loaded state if it may have left it, and assumes that the step will change it. */
    void prepareForStep() {
        if (mayHaveChanged) {
            restore();
        }
        mayHaveChanged = true;
    }

    void setMayHaveChanged(boolean value) {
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

    /** The design's own part of the kernel's state now. */
    long[] saveDesignState() {
        return kernel.designState().save();
    }
}
