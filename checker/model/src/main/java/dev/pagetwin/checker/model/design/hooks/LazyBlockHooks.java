package dev.pagetwin.checker.model.design.hooks;

import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import java.util.BitSet;

/**
 * Tag storage hooks as a user writes them: reserves for large folios only at their first access, and keeps an idle
 * block until data needs it.
 */
@SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
public final class LazyBlockHooks implements TagStorageHooks {
    private final BitSet taken = new BitSet();
    private TagStorageEnv env;

    @Override
    public void attach(TagStorageEnv services) {
        env = services;
    }

    @Override
    public boolean reservesAtAllocation(int head, int pages) {
        return pages == 1;
    }

    @Override
    public void reserve(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            int block = env.blockOf(pfn);
            if (!taken.get(block)) {
                taken.set(block);
                env.takeBlock(block);
                env.invalidateData(block);
            }
        }
    }

    @Override
    public void free(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            env.invalidateTags(pfn);
        }
    }

    @Override
    public void reclaim(int block) {
        taken.clear(block);
        env.releaseBlock(block);
    }
}
