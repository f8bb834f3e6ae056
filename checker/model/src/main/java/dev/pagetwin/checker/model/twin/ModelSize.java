package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Bounds;

/** How the cost of comparing two states grows with the bounds. */
public final class ModelSize {
    /** The {@link #entries} of the largest presets, rounded up. */
    private static final int SMALL = 160;

    private ModelSize() {}

    /** The number of PTEs, page frames, swap slots and shmem pages. */
    public static int entries(Bounds bounds) {
        return bounds.mms() * bounds.vas() + bounds.pages() + bounds.slots() + bounds.offsets();
    }

    /** Whether comparing the states costs far more than a step. */
    public static boolean isLarge(Bounds bounds) {
        return entries(bounds) > SMALL;
    }

    /** Whether a step can do without comparing the PTEs. With tag storage, the next step depends on a design's choices there. */
    public static boolean hasBriefSteps(Bounds bounds) {
        return bounds.regions().isEmpty();
    }
}
