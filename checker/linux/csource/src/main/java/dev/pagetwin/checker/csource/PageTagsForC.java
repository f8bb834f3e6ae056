package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.page.NibbleTags;
import java.util.Arrays;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.Memory;

/**
 * Lets the C code read, write and lock the tags of the model's pages, scaled to full size by {@link TagScaling}. Also
 * holds the tags of {@link HookFolio}'s scratch pages.
 */
final class PageTagsForC {
    /** In bytes, for a 4K page. Kernel code expects no smaller pages. */
    static final int MIN_TAG_BYTES = 128;

    private final ArchEnv env;

    private final byte[] modelTags;

    private final byte[] fullPageTags;

    private final byte[] fillTags;

    private final byte[] peekedTags;

    private boolean peekFoundTags;

    /** Pages for which {@link #tryLock} has succeeded, and whose PG_mte_tagged has not been set since. */
    private final BitSet tagLockedPages = new BitSet();

    PageTagsForC(ArchEnv env) {
        this.env = env;
        this.modelTags = new byte[env.geometry().tagBytes()];
        this.fillTags = new byte[modelTags.length];
        this.peekedTags = new byte[modelTags.length];
        this.fullPageTags = new byte[fullPageTagBytes(env.geometry())];
    }

    static int fullPageTagBytes(Geometry geometry) {
        return Math.max(MIN_TAG_BYTES, geometry.tagBytes());
    }

    // ---- tags

    void readTags(Memory memory, int pfn, int to) {
        if (pfn == HookFolio.FILL_PFN) {
            System.arraycopy(fillTags, 0, modelTags, 0, modelTags.length);
        } else {
            env.readTags(Ids.pfn(pfn), modelTags);
        }
        TagScaling.expand(modelTags, env.geometry().granules(), fullPageTags);
        memory.write(to, fullPageTags, 0, fullPageTags.length);
    }

    /** All granules in C that stand for one of the model must have the same tag, or the C code has corrupted them. */
    void writeTags(Memory memory, int pfn, int from) {
        // Only consistent tags survive shrinking and expanding unchanged.
        byte[] restored = memory.readBytes(from, fullPageTags.length);
        TagScaling.shrink(restored, modelTags, env.geometry().granules());
        TagScaling.expand(modelTags, env.geometry().granules(), fullPageTags);
        if (!Arrays.equals(restored, fullPageTags)) {
            throw new Trap("restores tags that no page had");
        }
        if (pfn == HookFolio.PEEK_PFN) {
            System.arraycopy(modelTags, 0, peekedTags, 0, modelTags.length);
            peekFoundTags = true;
        } else {
            env.writeTags(Ids.pfn(pfn), modelTags);
        }
    }

    /** Zeroing the peek page does not count as a restore of saved tags. */
    void zeroTags(int pfn) {
        if (pfn == HookFolio.PEEK_PFN) {
            Arrays.fill(peekedTags, (byte) 0);
        } else {
            env.zeroTags(Ids.pfn(pfn));
        }
    }

    // ---- PG_mte_lock and PG_mte_tagged

    boolean tryLock(int pfn) {
        if (pfn == HookFolio.PEEK_PFN) {
            return true; // the peek page has no flags, and must accept every restore
        }
        boolean taken = env.tryTagLock(Ids.pfn(pfn));
        if (taken) {
            tagLockedPages.set(pfn);
        }
        return taken;
    }

    void setTagged(int pfn) {
        if (pfn != HookFolio.PEEK_PFN) {
            tagLockedPages.clear(pfn);
            env.setTagged(Ids.pfn(pfn));
        }
    }

    /** @throws Trap if the C code has taken a page's {@code PG_mte_lock}, but not set its {@code PG_mte_tagged} */
    void requireLockedPagesAreTagged() {
        if (!tagLockedPages.isEmpty()) {
            throw new Trap(
                    "takes PG_mte_lock without setting PG_mte_tagged: the next task to map the page waits forever");
        }
    }

    // ---- the scratch pages

    void setTagsOfFillPage(byte[] tags) {
        System.arraycopy(tags, 0, fillTags, 0, fillTags.length);
    }

    void beginPeek() {
        peekFoundTags = false;
    }

    /** Null if no tags were restored to the peek page since {@code beginPeek}. */
    byte @Nullable [] peekedTags() {
        return peekFoundTags ? peekedTags.clone() : null;
    }

    /**
     * Converts {@link NibbleTags} between the model's page and a full one: {@code 3 7} are {@code 3 3 3 3 7 7 7 7} in
     * eight granules.
     */
    private static final class TagScaling {
        private static final int TAG_BITS = 4;

        private TagScaling() {}

        static void expand(byte[] modelPage, int modelGranules, byte[] fullPage) {
            // Byte i holds the tags of granules 2i and 2i + 1, in its low and its high half.
            int fullGranules = 2 * fullPage.length;
            for (int i = 0; i < fullPage.length; i++) {
                int modelGranuleOfLow = (int) (2L * i * modelGranules / fullGranules);
                int modelGranuleOfHigh = (int) ((2L * i + 1) * modelGranules / fullGranules);
                int low = NibbleTags.get(modelPage, /* base= */ 0, modelGranuleOfLow);
                int high = NibbleTags.get(modelPage, /* base= */ 0, modelGranuleOfHigh);
                fullPage[i] = (byte) (low | high << TAG_BITS);
            }
        }

        static void shrink(byte[] fullPage, byte[] modelPage, int modelGranules) {
            Arrays.fill(modelPage, (byte) 0);
            long fullGranules = 2L * fullPage.length;
            for (int granule = 0; granule < modelGranules; granule++) {
                // The inverse of the division in expand, rounded up.
                int firstOfRun = (int) Math.ceilDiv(granule * fullGranules, modelGranules);
                NibbleTags.set(modelPage, 0, granule, NibbleTags.get(fullPage, 0, firstOfRun));
            }
        }
    }
}
