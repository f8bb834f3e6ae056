package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.tagstorage.HookedTagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.shared.Core;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Bugs in an architecture's hooks for dynamic tag storage. */
final class StorageHookBugs {
    private StorageHookBugs() {}

    static final List<SeededBug> ALL = List.of(
            tagStorageBug("tagstorage-hooks-keep-block", "tag-storage+zap", "NoLeakedTagStorage")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}
                    })),
            tagStorageBug("tagstorage-hooks-release-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void invalidateCachedTags(int pfn) {}
                    })),
            tagStorageBug("tagstorage-hooks-take-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void invalidateCachedData(int block) {}
                    })),
            // Tag storage hooks keep an unused block, even when the page allocator asks for it through reclaim().
            tagStorageBug("tagstorage-hooks-ignore-reclaim", "tag-storage+zap", "TeardownFreesAll")
                    // Hooks that override reclaim() may keep unused blocks. So the leak shows only when the checker
                    // tears everything down, and asks for the blocks.
                    .detectedByProgressCheck()
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}

                        @Override
                        public void reclaim(int block) {}
                    })));

    private static Design withStorageHooks(Supplier<CountedBlocks> newHooks) {
        return BugBuilder.referenceWithHooks(newHooks::get).with(TagStorage.class, StorageHookBugs::storageRunByHooks);
    }

    private static TagStorage storageRunByHooks(Core k) {
        CountedBlocks hooks = (CountedBlocks) k.arch;
        HookedTagStorage storage =
                new HookedTagStorage(k.geometry, k.tuning.claim(), k.frames, hooks, hooks.getClass());
        hooks.attach(storage.newEnv());
        return storage;
    }

    /**
     * Correct hooks, which release a block with the last page that has tags in it, and so need no
     * {@link TagStorageHooks#reclaim}.
     */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets the fields before any use
    private static class CountedBlocks extends MteSwapTags implements TagStorageHooks {
        private TagStorageEnv storage;

        /**
         * Indexed by a block's first PFN: one reference for taking the block, and one for each page with tags in it.
         */
        private long[] references;

        @Override
        public void attach(TagStorageEnv services) {
            storage = services;
            references = new long[storage.geometry().frames()];
        }

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                int block = storage.blockOf(pfn);
                boolean isTaken = references[block] != 0;
                if (!isTaken) {
                    take(block);
                }
                references[block]++;
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                invalidateCachedTags(pfn);
                int block = storage.blockOf(pfn);
                references[block]--;
                boolean wasLastPage = references[block] == 1;
                if (wasLastPage) {
                    release(block);
                }
            }
        }

        private void take(int block) {
            references[block] = 1;
            storage.takeBlock(block);
            invalidateCachedData(block);
        }

        protected void release(int block) {
            references[block] = 0;
            storage.releaseBlock(block);
        }

        /** Discards the CPU's cached data for the block, which could overwrite tags. */
        protected void invalidateCachedData(int block) {
            storage.invalidateData(block);
        }

        /** Discards the CPU's cached tags for the page, which could overwrite data. */
        protected void invalidateCachedTags(int pfn) {
            storage.invalidateTags(pfn);
        }

        @Override
        public long[] save() {
            return LongStream.concat(LongStream.of(references), LongStream.of(super.save()))
                    .toArray();
        }

        @Override
        public void load(long[] saved) {
            references = Arrays.copyOf(saved, references.length);
            super.load(Arrays.copyOfRange(saved, references.length, saved.length));
        }
    }
}
