package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import java.util.List;

/**
 * Tracks which cache lines of tag storage are dirty, from the writes and the cache cleaning that the implementation
 * reports. The checker uses this to detect a missing clean.
 *
 * <p>With <em>dynamic tag storage</em>, the memory that holds tags is divided into <em>blocks</em> of frames. A block
 * holds either the tags of certain other pages, or ordinary data. So the cache can hold its memory in two ways: as
 * <em>tag lines</em> of those pages, or as the block's own <em>data lines</em>. Before a block changes its use, the
 * lines of the old use must be cleaned. Otherwise a later eviction overwrites the new content.
 *
 * <p>A cache may keep a line forever, so a written line counts as dirty until software cleans it.
 */
final class DirtyLines {
    /** The flag for a block with dirty data lines. It is kept at the block's first frame. */
    private static final byte DATA = 1;

    /** The flag for a page whose tags are in dirty lines. It is kept at that page. */
    private static final byte TAGS = 2;

    /** The layout of memory. Each region has a range of pages, and a range of frames that store their tags. */
    private final List<TagRegion> regions;

    /** The flags of each frame. Empty without dynamic tag storage. */
    private final byte[] dirty;

    /** Every block starts with dirty data, since anything may have used it during boot. */
    DirtyLines(Geometry geometry) {
        regions = geometry.regions();
        dirty = new byte[regions.isEmpty() ? 0 : geometry.frames()];
        for (TagRegion region : regions) {
            int framesPerBlock = region.block();
            for (int offset = 0; offset < region.tagPages(); offset += framesPerBlock) {
                dirty[region.tagStart() + offset] = DATA;
            }
        }
    }

    /** Records a write of data. Only frames of tag storage are tracked. */
    void dataWritten(int frame) {
        for (TagRegion region : regions) {
            int offset = frame - region.tagStart();
            if (offset >= 0 && offset < region.tagPages()) {
                int framesPerBlock = region.block();
                int blockStart = frame - offset % framesPerBlock;
                dirty[blockStart] |= DATA;
            }
        }
    }

    void tagsWritten(int pfn) {
        dirty[pfn] |= TAGS;
    }

    /** Cleans the data lines of all frames of a block. */
    void cleanData(int blockStart) {
        dirty[blockStart] &= ~DATA;
    }

    /** Cleans the tag lines of a page. */
    void cleanTags(int pfn) {
        dirty[pfn] &= ~TAGS;
    }

    /** Whether any frame of a block has dirty data lines. */
    boolean hasDirtyData(int blockStart) {
        return (dirty[blockStart] & DATA) != 0;
    }

    /**
     * Among the pages whose tags this block stores, finds the first with dirty tag lines. Free pages count too. Returns
     * {@link Ids#NO_PFN} if there is none.
     */
    int firstWithDirtyTags(int blockStart) {
        for (TagRegion region : regions) {
            int offset = blockStart - region.tagStart();
            if (offset < 0 || offset >= region.tagPages()) {
                continue;
            }
            int pagesPerTagFrame = region.ratio();
            long pagesPerBlock = region.span();
            int first = region.memStart() + offset * pagesPerTagFrame;
            for (int pfn = first; pfn < first + pagesPerBlock && region.holds(pfn); pfn++) {
                if ((dirty[pfn] & TAGS) != 0) {
                    return pfn;
                }
            }
        }
        return Ids.NO_PFN;
    }

    /** The flags {@link #DATA} and {@link #TAGS} of a frame; 0 without dynamic tag storage. */
    int flags(int frame) {
        return dirty.length == 0 ? 0 : dirty[frame];
    }

    void save(Snapshot.Writer out) {
        out.put(dirty);
    }

    void load(Snapshot.Reader in) {
        in.get(dirty);
    }
}
