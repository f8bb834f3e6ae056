package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import java.util.List;

/**
 * Tracks the dirty cache lines of tag storage, to detect a missing clean. The cache can hold a block's memory as tag
 * lines of other pages, or as its own data lines. Before a block changes its use, the old lines must be cleaned, or a
 * later eviction overwrites the new content. A cache may keep a line forever.
 */
final class DirtyLines {
    /** Dirty data lines, kept at the block's first frame. */
    private static final byte DATA = 1;

    /** Dirty tag lines, kept at the page whose tags they are. */
    private static final byte TAGS = 2;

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

    /** Only frames of tag storage are tracked. */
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

    void cleanData(int blockStart) {
        dirty[blockStart] &= ~DATA;
    }

    void cleanTags(int pfn) {
        dirty[pfn] &= ~TAGS;
    }

    boolean hasDirtyData(int blockStart) {
        return (dirty[blockStart] & DATA) != 0;
    }

    /** The first page, free or not, whose tags in this block are dirty, or {@link Ids#NO_PFN}. */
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
