package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Bounds;

/** How the cost of comparing two states grows with the bounds. */
public final class ModelSize {
    /** The {@link #entries} of the largest presets, rounded up. */
    private static final int SMALL = 160;

    /** A comparison of so many entries costs about as much as a step. */
    private static final int ENTRIES_PER_STEP = 8;

    /** The same for steps that change a whole contpte block. */
    private static final int ENTRIES_PER_BATCHED_STEP = 64;

    /** A replay of up to so many steps compares the states after each. Only stress runs are longer. */
    private static final int SHORT_REPLAY = 700;

    private ModelSize() {}

    /** The number of PTEs, page frames, swap slots and shmem pages. */
    public static int entries(Bounds bounds) {
        return bounds.mms() * bounds.vas() + bounds.pages() + bounds.slots() + bounds.offsets();
    }

    /** Whether comparing the states costs far more than a step. */
    public static boolean isLarge(Bounds bounds) {
        return entries(bounds) > SMALL;
    }

    /** The distance at which comparisons of the whole states cost about as much as the steps between them. */
    public static int stepsPerComparison(Bounds bounds) {
        return bounds.cont() == 0
                ? ENTRIES_PER_STEP + entries(bounds) / ENTRIES_PER_STEP
                : 1 + entries(bounds) / ENTRIES_PER_BATCHED_STEP;
    }

    /** Whether a replay of {@code length} steps compares the whole states after the step with this number. */
    static boolean comparesInReplay(Bounds bounds, long step, int length) {
        return length <= SHORT_REPLAY || step == length || step % stepsPerComparison(bounds) == 0;
    }
}
