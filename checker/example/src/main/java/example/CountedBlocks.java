package example;

import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;

/** A correct design of tag storage: counts the pages that have their tags in each block. */
public class CountedBlocks implements TagStorageHooks {
    protected TagStorageEnv env;
    private int[] users;

    @Override
    public void attach(TagStorageEnv env) {
        this.env = env;
        users = new int[env.geometry().frames()];
    }

    @Override
    public void reserve(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            int block = env.blockOf(pfn);
            if (users[block]++ == 0) {
                env.invalidateData(block);
                env.takeBlock(block);
            }
        }
    }

    @Override
    public void free(int head, int pages) {
        for (int pfn = head; pfn < head + pages; pfn++) {
            env.invalidateTags(pfn);
            int block = env.blockOf(pfn);
            if (--users[block] == 0) env.releaseBlock(block);
        }
    }
}
