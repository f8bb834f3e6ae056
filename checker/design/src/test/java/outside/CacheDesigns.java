package outside;

import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.stream.IntStream;

/** Designs of tag storage that differ in when they clean caches. */
public final class CacheDesigns {
    private CacheDesigns() {}

    // ---- correct

    /** Cleans only when a block changes use. Has the tag hooks too, so that subclasses see allocations. */
    public static class AtChangeOfUse extends MteSwapTags implements TagStorageHooks {
        TagStorageEnv storage;
        int[] users;

        @Override
        public void attach(TagStorageEnv services) {
            storage = services;
            users = new int[services.geometry().frames()];
        }

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                if (users[storage.blockOf(pfn)]++ == 0) {
                    take(storage.blockOf(pfn));
                }
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                if (--users[storage.blockOf(pfn)] == 0) {
                    release(storage.blockOf(pfn));
                }
            }
        }

        void take(int block) {
            storage.invalidateData(block);
            storage.takeBlock(block);
        }

        void release(int block) {
            pagesOf(block).forEach(storage::invalidateTags);
            storage.releaseBlock(block);
        }

        IntStream pagesOf(int block) {
            return storage.geometry().regions().stream()
                    .flatMapToInt(region -> IntStream.range(0, users.length).filter(region::holds))
                    .filter(pfn -> storage.blockOf(pfn) == block);
        }
    }

    public static class TakesThenCleans extends AtChangeOfUse {
        @Override
        void take(int block) {
            storage.takeBlock(block);
            storage.invalidateData(block);
        }
    }

    /** Cleans each page as it is freed, unless it never got tags. */
    public static class SkipsUntaggedPages extends NeverCleansTags {
        @Override
        public void free(int head, int pages) {
            IntStream.range(head, head + pages).filter(env()::tagged).forEach(storage::invalidateTags);
            super.free(head, pages);
        }
    }

    /** Keeps idle blocks, with dirty tags, until data needs them. */
    public static class AtReclaim extends AtChangeOfUse {
        private boolean[] idle;

        @Override
        public void attach(TagStorageEnv services) {
            super.attach(services);
            idle = new boolean[users.length];
        }

        @Override
        void take(int block) {
            if (!idle[block]) {
                super.take(block);
            }
            idle[block] = false;
        }

        @Override
        void release(int block) {
            idle[block] = true;
        }

        @Override
        public void reclaim(int block) {
            idle[block] = false;
            super.release(block);
        }
    }

    /** Cleans when data leaves a block, so a block that no data has used is not cleaned again. */
    public static class WhenDataIsFreed extends OnlyAtBoot {
        @Override
        public void freePagesPrepare(int pfn) {
            super.freePagesPrepare(pfn);
            cleanBlockAround(pfn);
        }
    }

    // ---- wrong

    public static class NeverCleansTags extends AtChangeOfUse {
        @Override
        void release(int block) {
            storage.releaseBlock(block);
        }
    }

    public static class ReclaimCleansAPart extends AtReclaim {
        @Override
        IntStream pagesOf(int block) {
            return super.pagesOf(block).skip(1);
        }
    }

    /** Forgets the pages that were freed in earlier steps. */
    public static class OnlyTheLastPage extends NeverCleansTags {
        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                if (users[storage.blockOf(pfn)] == 1) {
                    storage.invalidateTags(pfn);
                }
                super.free(pfn, 1);
            }
        }
    }

    public static class TagsBeforeTheirWrite extends NeverCleansTags {
        @Override
        public void reserve(int head, int pages) {
            super.reserve(head, pages);
            IntStream.range(head, head + pages).forEach(storage::invalidateTags);
        }
    }

    /** Another CPU may allocate the block as soon as it is released. */
    public static class ReleasesThenCleans extends AtChangeOfUse {
        @Override
        void release(int block) {
            storage.releaseBlock(block);
            pagesOf(block).forEach(storage::invalidateTags);
        }
    }

    public static class OnlyAtBoot extends AtChangeOfUse {
        @Override
        public void attach(TagStorageEnv services) {
            super.attach(services);
            IntStream.range(0, users.length).forEach(this::cleanBlockAround);
        }

        @Override
        void take(int block) {
            storage.takeBlock(block);
        }

        void cleanBlockAround(int frame) {
            for (TagRegion region : storage.geometry().regions()) {
                int offset = frame - region.tagStart();
                if (offset >= 0 && offset < region.tagPages()) {
                    storage.invalidateData(frame - offset % region.block());
                }
            }
        }
    }

    public static class DataBeforeItsWrite extends OnlyAtBoot {
        @Override
        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
            super.prepNewPage(pfn, zero, zeroTags);
            cleanBlockAround(pfn);
        }
    }
}
