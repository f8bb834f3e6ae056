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

/**
 * Bugs in an architecture's hooks that manage dynamic tag storage. A <i>block</i> is RAM that can hold the tags of
 * several pages. The hooks <i>take</i> a block from the kernel to keep tags in it, and <i>release</i> it so that it can
 * hold ordinary data again. Each bug overrides a part of {@link CountedBlocks}, which does that correctly.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates.
 * </ol>
 *
 * <p>{@code inDesign} supplies a whole faulty implementation.
 *
 * @see BugBuilder
 */
final class StorageHookBugs {
    private StorageHookBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Tag storage hooks never release a block.
            tagStorageBug("tagstorage-hooks-keep-block", "tag-storage+zap", "NoLeakedTagStorage")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}
                    })),
            // Tag storage hooks release a block while the CPU's cache still holds dirty tags for it.
            tagStorageBug("tagstorage-hooks-release-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void invalidateCachedTags(int pfn) {}
                    })),
            // Tag storage hooks take a block while the CPU's cache still holds dirty data for it.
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

    /** The correct implementation, except that the given hooks manage its tag storage. */
    private static Design withStorageHooks(Supplier<CountedBlocks> newHooks) {
        return BugBuilder.referenceWithHooks(newHooks::get).with(TagStorage.class, StorageHookBugs::storageRunByHooks);
    }

    /** Connects a new kernel's tag storage to its architecture hooks, which are a {@link CountedBlocks}. */
    private static TagStorage storageRunByHooks(Core k) {
        CountedBlocks hooks = (CountedBlocks) k.arch;
        HookedTagStorage storage =
                new HookedTagStorage(k.geometry, k.tuning.claim(), k.frames, hooks, hooks.getClass());
        hooks.attach(storage.newEnv());
        return storage;
    }

    /**
     * Correct tag storage hooks, which the bugs above override. They count the pages that keep their tags in each
     * block, and release a block when the last of these pages is freed. So they need no {@link
     * TagStorageHooks#reclaim}.
     */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets the fields before any use
    private static class CountedBlocks extends MteSwapTags implements TagStorageHooks {
        private TagStorageEnv storage;

        /**
         * A reference count for each block, indexed by its first PFN. Taking the block adds one reference, and so does
         * each page with tags in it. So a taken block with the tags of two pages has 3.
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

        /** Returns a snapshot for {@link #load}: {@link #references}, followed by the state of the superclass. */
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
