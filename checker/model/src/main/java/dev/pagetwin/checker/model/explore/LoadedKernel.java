package dev.pagetwin.checker.model.explore;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;

/** Keeps a snapshot of a {@link Kernel}, so that a search can try many steps from that loaded state. */
final class LoadedKernel {
    private final Kernel kernel;
    private final Snapshot bootSnapshot;
    private Snapshot loadedSnapshot;

    private boolean mayHaveChanged;

    /** @param kernel a kernel that has just booted */
    LoadedKernel(Kernel kernel) {
        this.kernel = kernel;
        this.bootSnapshot = kernel.snapshot();
        this.loadedSnapshot = bootSnapshot;
    }

    Snapshot restoreBootState() {
        kernel.restore(bootSnapshot);
        return bootSnapshot;
    }

    void load(long[] words, int from, int length) {
        loadedSnapshot = Snapshot.unpacked(words, from, length);
        restore();
    }

    void restore() {
        kernel.restore(loadedSnapshot);
    }

    /** Assumes that the next step changes the kernel. */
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

    /** If nothing has changed, the result is the loaded snapshot itself. */
    Snapshot currentSnapshot() {
        return kernel.snapshot(loadedSnapshot);
    }

    boolean isLoadedSnapshot(Snapshot snapshot) {
        return snapshot == loadedSnapshot;
    }

    long[] saveDesignState() {
        return kernel.designState().save();
    }
}
