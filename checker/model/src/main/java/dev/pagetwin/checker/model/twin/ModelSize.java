package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Bounds;

/**
 * Estimates from the size of the machine how much a comparison of two whole states costs, and so how often a long run
 * can afford one.
 */
public final class ModelSize {
    /** The most {@link #stateEntries} of a machine that is not large: those of the largest presets, rounded up. */
    private static final int MAX_SMALL_ENTRIES = 160;

    /** A comparison of so many entries costs about as much as a step. */
    private static final int ENTRIES_PER_STEP = 8;

    /** A comparison of so many entries costs about as much as a step that changes a whole contpte block. */
    private static final int ENTRIES_PER_BATCHED_STEP = 64;

    /** A replay of up to so many steps compares the states after each. */
    private static final int SHORT_REPLAY = 700;

    private ModelSize() {}

    /** The number of PTEs, page frames, swap slots and shmem pages. */
    public static int stateEntries(Bounds bounds) {
        return bounds.mms() * bounds.vas() + bounds.pages() + bounds.slots() + bounds.offsets();
    }

    /** Whether comparing the states costs far more than a step. */
    public static boolean isLarge(Bounds bounds) {
        return stateEntries(bounds) > MAX_SMALL_ENTRIES;
    }

    /** The number of steps between two comparisons, chosen so that comparing takes about as long as stepping. */
    public static int stepsPerComparison(Bounds bounds) {
        boolean hasContpte = bounds.cont() != 0;
        if (hasContpte) {
            return 1 + stateEntries(bounds) / ENTRIES_PER_BATCHED_STEP;
        }
        return ENTRIES_PER_STEP + stateEntries(bounds) / ENTRIES_PER_STEP;
    }

    static boolean comparesInReplay(Bounds bounds, long step, int length) {
        return length <= SHORT_REPLAY || step == length || step % stepsPerComparison(bounds) == 0;
    }
}
