package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.BitSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Takes a block of tag storage for its first page, and releases it with the last. A block's data cache lines must be
 * cleaned before it holds tags: this design does so only at boot, and after the block has held data.
 */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets the fields before any other call
public final class EagerBlockHooks extends MteSwapTags implements TagStorageHooks {
    /** The blocks that have held data since their cache lines were last cleaned. */
    private final BitSet dirty = new BitSet();

    private TagStorageEnv storage;

    /** For each block, the number of pages whose tags it holds. */
    private int[] users;

    @Override
    public void attach(TagStorageEnv services) {
        storage = services;
        users = new int[storage.geometry().frames()];
        for (TagRegion region : storage.geometry().regions()) {
            int blockPages = region.block();
            for (int offset = 0; offset + blockPages <= region.tagPages(); offset += blockPages) {
                storage.invalidateData(region.tagStart() + offset);
            }
        }
    }

    @Override
    public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
        for (TagRegion region : storage.geometry().regions()) {
            int offset = pfn - region.tagStart();
            if (offset >= 0 && offset < region.tagPages()) {
                int block = pfn - offset % region.block();
                dirty.set(block);
            }
        }
        super.prepNewPage(pfn, zero, zeroTags);
    }

    @Override
    public void reserve(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            int block = storage.blockOf(pfn);
            users[block]++;
            if (users[block] == 1) {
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
            users[block]--;
            if (users[block] == 0) {
                storage.releaseBlock(block);
            }
        }
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        if (IntStream.of(users).sum() > users.length) {
            report.accept("more users of blocks than there are frames");
        }
        // These bits outlive the pages, but there is only one for each block.
        if (dirty.length() > users.length) {
            report.accept("a dirty block beyond the last frame");
        }
    }
}
