package dev.pagetwin.checker.model.bug;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A tag store that saves tag 13 in granule 2 as zero, and is otherwise correct. */
final class Canary extends MteSwapTags {
    @Override
    protected boolean store(int slot, byte[] tags) {
        if (tags.length > 1 && (tags[1] & 0x0f) == 13) {
            tags[1] &= (byte) 0xf0;
        }
        return super.store(slot, tags);
    }
}
