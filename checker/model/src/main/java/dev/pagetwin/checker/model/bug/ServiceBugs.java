package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.tagstorage.HookedTagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Bugs in which the architecture's hooks misuse a resource that they get from the rest of the kernel. These bugs test
 * that the misuse is noticed. There are two such resources: buffers for tags, and blocks of dynamic tag storage. A
 * <i>block</i> is RAM that can hold the tags of several pages. The hooks <i>take</i> a block to keep tags in it, and
 * <i>release</i> it so that it can hold ordinary data again.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the chapter of the specification that the bug belongs to (only for {@code mteBug});
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates.
 * </ol>
 *
 * <p>{@code replacingHooks} swaps in faulty arm64 hooks for tags, which reach the kernel through {@code env()}.
 * {@code inDesign} supplies a whole faulty implementation.
 *
 * @see BugBuilder
 */
final class ServiceBugs {
    private ServiceBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A save never frees the buffer that it read the tags into.
            mteBug("swap", "save-leaks-its-buffer", "swap+madv-free", "NoLeakedTagStorage")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            return putTags(slot, buffer);
                        }
                    }),
            // A save copies the tags from a buffer that it has freed.
            mteBug("swap", "save-reads-freed-buffer", "tiny-sync", "NoLostTags")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            env().freeTagStorage(buffer);
                            return putTags(slot, buffer);
                        }
                    }),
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
                        protected void cleanTags(int pfn) {}
                    })),
            // Tag storage hooks take a block while the CPU's cache still holds dirty data for it.
            tagStorageBug("tagstorage-hooks-take-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void cleanData(int block) {}
                    })),
            // Tag storage hooks keep an unused block, even when the page allocator asks for it through reclaim().
            tagStorageBug("tagstorage-hooks-ignore-reclaim", "tag-storage+zap", "TeardownFreesAll")
                    .detectedByProgressCheck()
                    .inDesign(withStorageHooks(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}

                        @Override
                        public void reclaim(int block) {}
                    })));

    /** The correct implementation, except that the given hooks manage its tag storage. */
    private static Design withStorageHooks(Supplier<CountedBlocks> newHooks) {
        return BugBuilder.referenceWithHooks(newHooks::get).with(TagStorage.class, k -> {
            // k is the new kernel, and k.arch is the object that newHooks has just created for it.
            CountedBlocks hooks = (CountedBlocks) k.arch;
            HookedTagStorage storage =
                    new HookedTagStorage(k.geometry, k.tuning.claim(), k.frames, hooks, hooks.getClass());
            hooks.attach(storage.newEnv());
            return storage;
        });
    }

    /** Saves a page's tags by way of a temporary buffer from the kernel. Subclasses supply the faulty last part. */
    private abstract static class BufferedSave extends MteSwapTags {
        @Override
        protected boolean saveTags(int pfn, int slot) {
            byte[] buffer = env().allocateTagStorage();
            if (buffer == null) {
                return false;
            }
            env().readTags(pfn, buffer);
            return storeAndFree(slot, buffer);
        }

        /** Should store the buffer's tags for the slot, and then free the buffer. Returns whether it stored them. */
        protected abstract boolean storeAndFree(int slot, byte[] buffer);
    }

    /**
     * Correct tag storage hooks, which the bugs above override. They count the pages that keep their tags in each
     * block, and release a block when the last of these pages is freed.
     */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach() sets the fields before any use
    private static class CountedBlocks extends MteSwapTags implements TagStorageHooks {
        private TagStorageEnv storage;

        /**
         * The state of each block, indexed by the block's first PFN. 0 means that the block is not taken. Otherwise the
         * value is 1 plus the number of pages that keep their tags in the block.
         */
        private long[] usersPlusOne;

        @Override
        public void attach(TagStorageEnv services) {
            storage = services;
            usersPlusOne = new long[storage.geometry().frames()];
        }

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                int block = storage.blockOf(pfn);
                if (usersPlusOne[block] == 0) {
                    usersPlusOne[block] = 1;
                    storage.takeBlock(block);
                    cleanData(block);
                }
                usersPlusOne[block]++;
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                cleanTags(pfn);
                int block = storage.blockOf(pfn);
                usersPlusOne[block]--;
                boolean wasLastUser = usersPlusOne[block] == 1;
                if (wasLastUser) {
                    release(block);
                }
            }
        }

        protected void cleanData(int block) {
            storage.invalidateData(block);
        }

        protected void cleanTags(int pfn) {
            storage.invalidateTags(pfn);
        }

        protected void release(int block) {
            usersPlusOne[block] = 0;
            storage.releaseBlock(block);
        }

        /** Returns a snapshot for {@link #load}: {@link #usersPlusOne}, followed by the state of the superclass. */
        @Override
        public long[] save() {
            return LongStream.concat(LongStream.of(usersPlusOne), LongStream.of(super.save()))
                    .toArray();
        }

        @Override
        public void load(long[] saved) {
            usersPlusOne = Arrays.copyOf(saved, usersPlusOne.length);
            super.load(Arrays.copyOfRange(saved, usersPlusOne.length, saved.length));
        }
    }
}
