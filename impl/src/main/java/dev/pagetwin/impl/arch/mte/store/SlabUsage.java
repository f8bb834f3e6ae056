package dev.pagetwin.impl.arch.mte.store;

/**
 * The occupancy of a store's slabs.
 *
 * @param used the objects that hold saved tags
 * @param freed the objects on the free lists
 * @param extraChunks the chunks that were added to a full slab
 */
public record SlabUsage(int used, int freed, int extraChunks) {
    /** The usage of a store without a slab. */
    public static final SlabUsage NONE = new SlabUsage(0, 0, 0);

    SlabUsage plus(SlabUsage other) {
        return new SlabUsage(used + other.used, freed + other.freed, extraChunks + other.extraChunks);
    }
}
