package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;

/**
 * Keeps the stale tags of a frame unlike those that its next page may have to get, from swap or by a copy. Else a
 * design that forgets to write them would pass. On a real machine, other pages use the frame in between.
 *
 * <p>Zeros that a design writes as a frame is freed stay, since it may rely on them. No tag becomes zero, so a design
 * that shows stale tags to the next owner still fails. The highest tag always counts as in use: an exhaustive search
 * stores no other, and so gets no further states from this.
 */
public final class StaleTagPoison {
    /** With more frames, a copy is too unlikely to meet its own tags for a search of them all. */
    private static final int FEW_FRAMES = 64;

    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;
    private final int highestTag;

    /** For each granule, a bit for each tag that a freed page had there since swap was last empty. */
    private final int[] maybeInSwap;

    private final byte[] packed;

    /** Gives all frames stale tags, like those that firmware or an earlier kernel may leave. */
    public StaleTagPoison(Geometry geometry, Frames frames, SwapMap swap, int highestTag) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
        this.highestTag = highestTag;
        maybeInSwap = new int[geometry.granules()];
        packed = new byte[geometry.tagBytes()];
        for (int granule = 0; granule < geometry.granules(); granule++) {
            NibbleTags.set(packed, /* base= */ 0, granule, highestTag > 1 ? highestTag - 1 : highestTag);
        }
        for (int pfn = 0; pfn < geometry.frames(); pfn++) {
            frames.writeTags(Ids.pfn(pfn), packed);
        }
    }

    /** The page still has its flags. */
    void beforeFree(@PfnNo int pfn) {
        if (frames.tagged(pfn)) {
            addTagsOf(pfn, maybeInSwap);
            forgetIfSwapIsEmpty();
            replace(pfn, maybeInSwap, /* keepsZeros= */ false);
        }
    }

    void beforeAllocation(@PfnNo int pfn) {
        forgetIfSwapIsEmpty();
        int[] inUse = maybeInSwap.clone();
        for (int other = 0; geometry.frames() <= FEW_FRAMES && other < geometry.frames(); other++) {
            if (!frames.isFree(Ids.pfn(other)) && frames.tagged(Ids.pfn(other))) {
                addTagsOf(Ids.pfn(other), inUse);
            }
        }
        replace(pfn, inUse, /* keepsZeros= */ true);
    }

    private void forgetIfSwapIsEmpty() {
        for (int device = 0; device < geometry.devices(); device++) {
            if (swap.inUse(device)) {
                return;
            }
        }
        Arrays.fill(maybeInSwap, 0);
    }

    private void addTagsOf(@PfnNo int pfn, int[] tagSets) {
        frames.readTags(pfn, packed);
        for (int granule = 0; granule < tagSets.length; granule++) {
            tagSets[granule] |= 1 << NibbleTags.get(packed, /* base= */ 0, granule);
        }
    }

    private void replace(@PfnNo int pfn, int[] inUse, boolean keepsZeros) {
        frames.readTags(pfn, packed);
        for (int granule = 0; granule < inUse.length; granule++) {
            int tag = NibbleTags.get(packed, /* base= */ 0, granule);
            // The tags from 1 to below the highest.
            int unused = (1 << highestTag) - 1 & ~1 & ~inUse[granule];
            if ((tag != 0 || !keepsZeros) && (unused & 1 << tag) == 0) {
                int next = tag < highestTag ? tag + 1 : Math.min(1, highestTag);
                int highestUnused = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(unused);
                NibbleTags.set(packed, /* base= */ 0, granule, unused == 0 ? next : highestUnused);
            }
        }
        frames.replaceStaleTags(pfn, packed);
    }

    public void save(Snapshot.Writer out) {
        forgetIfSwapIsEmpty();
        out.put(maybeInSwap);
    }

    public void load(Snapshot.Reader in) {
        in.get(maybeInSwap);
    }
}
