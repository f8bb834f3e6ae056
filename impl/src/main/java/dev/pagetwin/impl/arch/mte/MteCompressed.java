package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;

/** {@link MteSwapTags} with compressed saved tags, as suggested in review of the first MTE swap patch series. */
public final class MteCompressed extends MteSwapTags {
    public MteCompressed() {
        super(CompressedTagStore::new);
    }
}
