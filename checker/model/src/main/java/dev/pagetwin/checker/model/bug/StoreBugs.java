package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;

import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.TagRuns;
import java.util.Arrays;
import java.util.List;

/** Bugs in three alternative stores for the tags of swapped pages: compressed, in a slab, or in a file. */
final class StoreBugs {
    private StoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Tag compression drops the last of four runs.
            mteBug("swap", "compressed-drops-last-run", "medium", "NoLostTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags(StoreBugs::storeThatDropsFourthRun) {}),
            // Tag compression loses a run that covers the whole page.
            mteBug("swap", "compressed-loses-longest-run", "tiny-runs", "NoLostTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean putTags(int slot, byte[] tags) {
                            byte[] storedTags = isOneRun(tags) ? new byte[tags.length] : tags;
                            return super.putTags(slot, storedTags);
                        }
                    }),
            // Tags that were moved out to a file are not read back with their page.
            mteBug("swap", "spilled-forgets-staging", "tiny-sync", "ProgramReadsItsTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSpilled(/* pages= */ 0) {
                        // With pages = 0, all saved tags go to the file. A prefetch should read them back.
                        @Override
                        protected void prefetchTags(int slot) {}
                    }),
            // The slab frees a slot's tag buffer, but its index still maps the slot to that buffer.
            mteBug("swap", "slab-keeps-freed-object", "tiny-sync", "NoLeakedTagStorage")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags(KeepsFreedObjects::new) {}));

    private static CompressedTagStore storeThatDropsFourthRun(int tagBytes) {
        return new CompressedTagStore(tagBytes, new DropsFourthRun(tagBytes));
    }

    /** A byte holds two tags. */
    private static boolean isOneRun(byte[] tags) {
        int firstTag = tags[0] & 0xf;
        byte[] uniform = new byte[tags.length];
        Arrays.fill(uniform, (byte) (firstTag << 4 | firstTag));
        return Arrays.equals(tags, uniform);
    }

    private static final class DropsFourthRun extends TagRuns {
        DropsFourthRun(int tagBytes) {
            super(/* granules= */ 2 * tagBytes);
        }

        @Override
        protected int runsToEncode(int runsFound) {
            return runsFound == 4 ? 3 : runsFound;
        }
    }

    private static final class KeepsFreedObjects extends SlabTagStore {
        KeepsFreedObjects(int tagBytes) {
            super(tagBytes);
        }

        @Override
        protected void forget(long key) {}
    }
}
