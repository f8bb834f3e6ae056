package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.util.List;

/**
 * Bugs in which the code that saves tags at swap-out misuses a temporary buffer from the kernel.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the chapter of the specification that the bug belongs to;
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates.
 * </ol>
 *
 * <p>{@code replacingHooks} swaps in faulty arm64 hooks for tags, which reach the kernel through {@code env()}.
 *
 * @see BugBuilder
 */
final class TagBufferBugs {
    private TagBufferBugs() {}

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
                    }));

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
}
