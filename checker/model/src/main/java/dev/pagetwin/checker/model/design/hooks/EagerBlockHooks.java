package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.BitSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A correct sample design for dynamic tag storage, in which the RAM for tags is lent to programs. That RAM is divided
 * into <em>blocks</em>, and a block holds either tags or data. A block is identified by its first frame.
 *
 * <p>This design takes a block from the page allocator for the first page that needs it for tags, and releases the
 * block as soon as the last such page is freed. Before a block holds tags, its data cache lines must be cleaned. This
 * design cleans them only at boot, and after the block has held data. {@link LazyBlockHooks} instead keeps an
 * idle block, and cleans a block whenever it takes it.
 */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets the fields before any other call
public final class EagerBlockHooks extends MteSwapTags implements TagStorageHooks {
    /** The blocks that have held data since their cache lines were last cleaned. */
    private final BitSet dirty = new BitSet();

    private TagStorageEnv storage;

    /** For each block, the number of pages whose tags it holds. */
    private int[] users;

    /** Called at boot. Cleans the data cache lines of every block. */
    @Override
    public void attach(TagStorageEnv services) {
        storage = services;
        users = new int[storage.geometry().frames()];
        for (TagRegion region : storage.geometry().regions()) {
            // A region's RAM for tags is tagPages() frames from the frame tagStart() on.
            int blockPages = region.block();
            for (int offset = 0; offset + blockPages <= region.tagPages(); offset += blockPages) {
                storage.invalidateData(region.tagStart() + offset);
            }
        }
    }

    /** If the new page lies in a block, the block now holds data, and is marked dirty. */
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

    /** Provides storage for the tags of a folio. */
    @Override
    public void reserve(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            // This is the block that holds the page's tags.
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

    /** Cleans the tag cache lines of a freed folio, and releases the blocks that no other page needs. */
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

    /** Answers for {@link #dirty} too, which outlives the pages but has only a bit for each block. */
    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        if (IntStream.of(users).sum() > users.length) {
            report.accept("more users of blocks than there are frames");
        }
    }
}
