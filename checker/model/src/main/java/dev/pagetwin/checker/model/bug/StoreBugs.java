package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;

import dev.pagetwin.impl.arch.mte.MteSpilled;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.arch.mte.store.CompressedTagStore;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.TagRuns;
import java.util.Arrays;
import java.util.List;

/** Bugs in alternative stores for saved tags: compressed, slab-backed and file-backed. */
final class StoreBugs {
    private StoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("swap", "compressed-drops-last-run", "medium", "NoLostTags")
                    .from("synthetic, from the review of " + Subjects.MTE_SWAP)
                    .inHooks(() -> new MteSwapTags(n -> new CompressedTagStore(n, new ThreeAtMost(n))) {}),
            bug("swap", "compressed-loses-longest-run", "tiny-runs", "NoLostTags")
                    .from("synthetic, from the review of " + Subjects.MTE_SWAP)
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean store(int slot, byte[] tags) {
                            return super.store(slot, isOneRun(tags) ? new byte[tags.length] : tags);
                        }
                    }),
            bug("swap", "spilled-forgets-staging", "tiny-sync", "ProgramReadsItsTags")
                    .from("synthetic, from the review of " + Subjects.MTE_SWAP)
                    .inHooks(() -> new MteSpilled(0) {
                        @Override
                        protected void stage(int slot) {}
                    }),
            bug("swap", "slab-keeps-freed-object", "tiny-sync", "NoLeakedTagStorage")
                    .from("synthetic, from the review of " + Subjects.MTE_SWAP)
                    .inHooks(() -> new MteSwapTags(Unforgetful::new) {}));

    private static boolean isOneRun(byte[] tags) {
        byte[] uniform = new byte[tags.length];
        Arrays.fill(uniform, (byte) ((tags[0] & 0xf) * 0x11));
        return Arrays.equals(tags, uniform);
    }

    private static final class ThreeAtMost extends TagRuns {
        ThreeAtMost(int tagBytes) {
            super(2 * tagBytes);
        }

        @Override
        protected int kept(int found) {
            return found == 4 ? 3 : found;
        }
    }

    private static final class Unforgetful extends SlabTagStore {
        Unforgetful(int tagBytes) {
            super(tagBytes);
        }

        @Override
        protected void forget(long key) {}
    }
}
