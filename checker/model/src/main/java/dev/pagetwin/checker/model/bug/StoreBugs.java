package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;

import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.TagRuns;
import java.util.Arrays;
import java.util.List;

/**
 * Bugs in alternative stores for saved tags: compressed, slab-backed and file-backed.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows. See {@link BugBuilder}.
 */
final class StoreBugs {
    private StoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Tag compression drops the last of four runs.
            mteBug("swap", "compressed-drops-last-run", "medium", "NoLostTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags(n -> new CompressedTagStore(n, new DropsFourthRun(n))) {}),
            // Tag compression loses a run that covers the whole page.
            mteBug("swap", "compressed-loses-longest-run", "tiny-runs", "NoLostTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean store(int slot, byte[] tags) {
                            return super.store(slot, isOneRun(tags) ? new byte[tags.length] : tags);
                        }
                    }),
            // Tags spilled to a file are not read back with their page.
            mteBug("swap", "spilled-forgets-staging", "tiny-sync", "ProgramReadsItsTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSpilled(0) {
                        @Override
                        protected void stage(int slot) {}
                    }),
            // A freed tag buffer stays in the slot index.
            mteBug("swap", "slab-keeps-freed-object", "tiny-sync", "NoLeakedTagStorage")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags(KeepsFreedObjects::new) {}));

    /** Whether all granules have the same tag. A byte holds two tags. */
    private static boolean isOneRun(byte[] tags) {
        byte[] uniform = new byte[tags.length];
        Arrays.fill(uniform, (byte) ((tags[0] & 0xf) * 0x11));
        return Arrays.equals(tags, uniform);
    }

    /** A run-length encoder that loses the last run of a page with exactly four runs of equal tags. */
    private static final class DropsFourthRun extends TagRuns {
        DropsFourthRun(int tagBytes) {
            super(2 * tagBytes);
        }

        @Override
        protected int kept(int found) {
            return found == 4 ? 3 : found;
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
