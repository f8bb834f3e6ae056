package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.storage;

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
 * Misuse of the services that a user's design gets. Only these bugs show that the implementation notices such misuse.
 */
final class ServiceBugs {
    private ServiceBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("swap", "save-leaks-its-buffer", "swap+madv-free", "NoLeakedTagStorage")
                    .inHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            return store(slot, buffer);
                        }
                    }),
            bug("swap", "save-reads-freed-buffer", "tiny-sync", "NoLostTags").inHooks(() -> new BufferedSave() {
                @Override
                protected boolean storeAndFree(int slot, byte[] buffer) {
                    env().freeTagStorage(buffer);
                    return store(slot, buffer);
                }
            }),
            storage("tagstorage-hooks-keep-block", "tag-storage+zap", "NoLeakedTagStorage")
                    .in(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}
                    })),
            storage("tagstorage-hooks-release-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .in(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void cleanTags(int pfn) {}
                    })),
            storage("tagstorage-hooks-take-dirty-block", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .in(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void cleanData(int block) {}
                    })),
            storage("tagstorage-hooks-ignore-reclaim", "tag-storage+zap", "TeardownFreesAll")
                    .byProgress()
                    .in(hooked(() -> new CountedBlocks() {
                        @Override
                        protected void release(int block) {}

                        @Override
                        public void reclaim(int block) {}
                    })));

    private static Design hooked(Supplier<CountedBlocks> designs) {
        return Row.hooks(designs::get).with(TagStorage.class, k -> {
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

        /** For each block, 0 if it is not taken, and else one more than the number of its pages. */
        private long[] holds;

        @Override
        public void attach(TagStorageEnv services) {
            storage = services;
            holds = new long[storage.geometry().frames()];
        }

        @Override
        public void reserve(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                int block = storage.blockOf(pfn);
                if (holds[block] == 0) {
                    holds[block] = 1;
                    storage.takeBlock(block);
                    cleanData(block);
                }
                holds[block]++;
            }
        }

        @Override
        public void free(int head, int pages) {
            for (int pfn = head; pfn < head + pages; pfn++) {
                cleanTags(pfn);
                int block = storage.blockOf(pfn);
                if (--holds[block] == 1) {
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
            holds[block] = 0;
            storage.releaseBlock(block);
        }

        @Override
        public long[] save() {
            return LongStream.concat(LongStream.of(holds), LongStream.of(super.save()))
                    .toArray();
        }

        @Override
        public void load(long[] saved) {
            holds = Arrays.copyOf(saved, holds.length);
            super.load(Arrays.copyOfRange(saved, holds.length, saved.length));
        }
    }
}
