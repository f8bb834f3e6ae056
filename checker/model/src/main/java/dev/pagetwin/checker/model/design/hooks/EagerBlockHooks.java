package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.BitSet;

/**
 * A correct sample design for dynamic tag storage, in which a block of memory holds either tags or data. It makes the
 * opposite choices to {@link LazyBlockHooks}: it reserves a block when a page is allocated, releases it with its last
 * page, and cleans its cache lines only at boot and after it has held data.
 */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
public final class EagerBlockHooks extends MteSwapTags implements TagStorageHooks {
    /** The blocks, by their first frame, that have held data since they were last cleaned. */
    private final BitSet dirty = new BitSet();

    private TagStorageEnv storage;

    /** For each block, the number of pages whose tags it holds. */
    private int[] users;

    @Override
    public void attach(TagStorageEnv services) {
        storage = services;
        users = new int[storage.geometry().frames()];
        for (TagRegion region : storage.geometry().regions()) {
            for (int first = 0; first + region.block() <= region.tagPages(); first += region.block()) {
                storage.invalidateData(region.tagStart() + first);
            }
        }
    }

    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
        for (TagRegion region : storage.geometry().regions()) {
            int distance = pfn - region.tagStart();
            if (distance >= 0 && distance < region.tagPages()) {
                dirty.set(pfn - distance % region.block());
            }
        }
        super.prepNewPage(pfn, zero, zeroTags);
    }

    @Override
    public void reserve(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            int block = storage.blockOf(pfn);
            if (users[block]++ == 0) {
                storage.takeBlock(block);
            }
            if (dirty.get(block)) {
                dirty.clear(block);
                storage.invalidateData(block);
            }
        }
    }

    @Override
    public void free(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            storage.invalidateTags(pfn);
            int block = storage.blockOf(pfn);
            if (--users[block] == 0) {
                storage.releaseBlock(block);
            }
        }
    }
}
