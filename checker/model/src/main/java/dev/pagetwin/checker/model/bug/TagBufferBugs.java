package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.List;

/** Bugs in which the tag save at swap-out misuses a temporary buffer from the kernel. */
final class TagBufferBugs {
    private TagBufferBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("swap", "save-leaks-its-buffer", "swap+madv-free", "NoLeakedTagStorage")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            return putTags(slot, buffer);
                        }
                    }),
            mteBug("swap", "save-reads-freed-buffer", "tiny-sync", "NoLostTags")
                    .replacingHooks(() -> new BufferedSave() {
                        @Override
                        protected boolean storeAndFree(int slot, byte[] buffer) {
                            env().freeTagStorage(buffer);
                            return putTags(slot, buffer);
                        }
                    }));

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

        /** Should store the buffer's tags for the slot, then free the buffer. Returns whether it stored them. */
        protected abstract boolean storeAndFree(int slot, byte[] buffer);
    }
}
