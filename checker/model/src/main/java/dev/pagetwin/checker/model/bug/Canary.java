package dev.pagetwin.checker.model.bug;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/**
 * A tag store with a deliberately rare bug: it saves tag 13 in granule 2 as zero. Finding it shows that the whole path
 * from the random search to the report works.
 */
final class Canary extends MteSwapTags {
    @Override
    protected boolean putTags(int slot, byte[] tags) {
        // A byte holds two tags, so granule 2 is the low half of byte 1.
        if (tags.length > 1 && (tags[1] & 0x0f) == 13) {
            tags[1] &= (byte) 0xf0;
        }
        return super.putTags(slot, tags);
    }
}
