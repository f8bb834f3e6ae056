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
 * Bugs in which hooks misuse the services that the implementation offers them, such as buffers and blocks of tag
 * storage. Only these bugs show that the implementation notices such misuse.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The last three strings are the bug's id, the preset
 * (machine and operations) in which a search finds it, and the property that it violates; {@code AGREEMENT} means any
 * difference from the specification. The faulty code follows. See {@link BugBuilder}.
 */
final class ServiceBugs {
    private ServiceBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A save never frees the buffer that it read the tags into.
            mteBug("swap", "save-leaks-its-buffer", "swap+madv-free", "NoLeakedTagStorage")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            return store(slot, buffer);
                        }
                    }),
            // A save copies the tags from a buffer that it has freed.
            mteBug("swap", "save-reads-freed-buffer", "tiny-sync", "NoLostTags")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            env().freeTagStorage(buffer);
                            return store(slot, buffer);
                        }
                    }),
            // Tag storage hooks never release a block.
            tagStorageBug("tagstorage-hooks-keep-block", "tag-storage+zap", "NoLeakedTagStorage")
                    .inDesign(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}
                    })),
            // Tag storage hooks release a block with dirty tag lines.
            tagStorageBug("tagstorage-hooks-release-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void cleanTags(int pfn) {}
                    })),
            // Tag storage hooks take a block with dirty data lines.
            tagStorageBug("tagstorage-hooks-take-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .inDesign(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void cleanData(int block) {}
                    })),
            // Tag storage hooks keep an unused block under memory pressure.
            tagStorageBug("tagstorage-hooks-ignore-reclaim", "tag-storage+zap", "TeardownFreesAll")
                    .detectedByProgressCheck()
                    .inDesign(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}

                        @Override
                        public void reclaim(int block) {}
                    })));

    /** The reference implementation, with its tag storage managed by the given hooks. */
    private static Design hooked(Supplier<CountedBlocks> designs) {
        return BugBuilder.referenceWithHooks(designs::get).with(TagStorage.class, k -> {
            CountedBlocks design = (CountedBlocks) k.arch;
            HookedTagStorage storage =
                    new HookedTagStorage(k.geometry, k.tuning.claim(), k.frames, design, design.getClass());
            design.attach(storage.newEnv());
            return storage;
        });
    }

    /** Reads the tags into a buffer of the kernel, and copies them from there into the store. */
    private abstract static class BufferedSave extends MteSwapTags {
        @Override
        protected boolean save(int pfn, int slot) {
            byte[] buffer = env().allocateTagStorage();
            if (buffer == null) {
                return false;
            }
            env().readTags(pfn, buffer);
            return storeAndFree(slot, buffer);
        }

        protected abstract boolean storeAndFree(int slot, byte[] buffer);
    }

    /** Correct tag storage hooks, which release a block with its last page. */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
    private static class CountedBlocks extends MteSwapTags implements TagStorageHooks {
        private TagStorageEnv storage;

        /** For each block, 0 if it is not taken, and else 1 plus the number of pages that keep their tags in it. */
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
