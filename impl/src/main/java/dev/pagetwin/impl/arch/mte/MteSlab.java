package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.arch.mte.store.SlabTagStore;

/** {@link MteSwapTags} with a dedicated slab cache, as suggested in review of the first MTE swap patch series. */
public final class MteSlab extends MteSwapTags {
    public MteSlab() {
        super(SlabTagStore::new);
    }
}
