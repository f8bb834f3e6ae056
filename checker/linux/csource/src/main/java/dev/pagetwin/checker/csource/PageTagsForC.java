package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Trap;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import java.util.Arrays;
import java.util.BitSet;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.Memory;

/**
 * Lets the user's C code, which runs in a {@link TagSandbox}, read, write and lock the MTE tags of the model's pages.
 *
 * <p>A page of the model may have only a few granules (the units that carry one tag), but the C code sees a page of
 * full size. Each granule of the model then stands for several granules in C. {@link TagScaling} converts between the
 * two.
 *
 * <p>This class also holds the tags of two <em>scratch pages</em>, which are not in the model. The checker uses them to
 * reach the tags that the C code has saved for a swap slot:
 *
 * <ul>
 *   <li>To set a slot's saved tags, it has the C code save the <em>fill page</em>, {@link HookFolio#FILL_PFN}.
 *   <li>To read them, it has the C code restore them to the <em>peek page</em>, {@link HookFolio#PEEK_PFN}.
 * </ul>
 */
final class PageTagsForC {
    /** The size of a 4K page's tags, in bytes. Kernel code expects pages of at least 4K. */
    static final int MIN_TAG_BYTES = 128;

    /** The model's pages, flags and PTEs. */
    private final ArchEnv env;

    /** A buffer for the tags of one page of the model. */
    private final byte[] modelTags;

    /** A buffer for the tags of one page as the C code sees it. */
    private final byte[] fullPageTags;

    /** The tags of the fill page. */
    private final byte[] fillTags;

    /** The tags of the peek page. */
    private final byte[] peekedTags;

    /** Whether the C code has restored tags to the peek page since {@link #beginPeek}. */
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

    /** The size of one page's tags as the C code sees them, in bytes. */
    static int fullPageTagBytes(Geometry geometry) {
        return Math.max(MIN_TAG_BYTES, geometry.tagBytes());
    }

    // ---- tags

    /** Copies a page's tags to the C buffer at address {@code to}. */
    void readTags(Memory memory, int pfn, int to) {
        if (pfn == HookFolio.FILL_PFN) {
            System.arraycopy(fillTags, 0, modelTags, 0, modelTags.length);
        } else {
            env.readTags(Ids.pfn(pfn), modelTags);
        }
        TagScaling.expand(modelTags, env.geometry().granules(), fullPageTags);
        memory.write(to, fullPageTags, 0, fullPageTags.length);
    }

    /**
     * Sets a page's tags from the C buffer at address {@code from}. All granules in C that stand for one granule of the
     * model must have the same tag, or the C code has corrupted them.
     */
    void writeTags(Memory memory, int pfn, int from) {
        // Shrink the tags to the model's size and expand them again. Only consistent tags survive that unchanged.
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

    /** Sets all tags of a page to 0. For the peek page, that does not count as a restore of saved tags. */
    void zeroTags(int pfn) {
        if (pfn == HookFolio.PEEK_PFN) {
            Arrays.fill(peekedTags, (byte) 0);
        } else {
            env.zeroTags(Ids.pfn(pfn));
        }
    }

    // ---- PG_mte_lock and PG_mte_tagged

    /** Tries to take a page's {@code PG_mte_lock}, and returns whether that succeeded. */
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

    /** Sets a page's {@code PG_mte_tagged}. */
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

    /** The tags that were restored to the peek page since {@link #beginPeek}, or null if none were. */
    byte @Nullable [] peekedTags() {
        return peekFoundTags ? peekedTags.clone() : null;
    }
}
