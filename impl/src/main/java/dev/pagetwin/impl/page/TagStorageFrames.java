package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.spec.id.PfnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The hardware of a machine with dynamic tag storage. If the kernel uses a frame for tags and data at once, this class
 * corrupts the tags or the data, as hardware would.
 */
final class TagStorageFrames {
    /** The value read after tags overwrite data, or data overwrites tags. */
    private static final byte GARBAGE = 15;

    private final int granules;

    private final FrameWords structPages;
    private final TagMemory tags;

    /** For each page, 1 if storage is reserved for its tags, otherwise 0. Has length 0 without dynamic tag storage. */
    private final byte[] reserved;

    /** Empty without dynamic tag storage. */
    private final TagRegion[] regions;

    /** Whether all tag storage was set aside for tags at boot, so that no page needs a reservation. */
    private boolean carvedOut;

    TagStorageFrames(Geometry geometry, FrameWords structPages, TagMemory tags) {
        this.structPages = structPages;
        this.tags = tags;
        granules = geometry.granules();
        regions = geometry.regions().toArray(new TagRegion[0]);
        reserved = new byte[regions.length == 0 ? 0 : geometry.frames()];
    }

    boolean isReserved(@PfnNo int pfn) {
        return reserved[pfn] != 0;
    }

    void setReserved(@PfnNo int pfn, boolean value) {
        reserved[pfn] = (byte) (value ? 1 : 0);
    }

    void carveOut() {
        carvedOut = true;
    }

    /** If the frame is tag storage, the write corrupts the valid tags in it. */
    void afterDataWrite(@PfnNo int frame, @Nullable HardwareListener listener) {
        if (listener != null) {
            listener.dataWritten(frame);
        }
        for (TagRegion region : regions) {
            int offset = frame - region.tagStart();
            boolean isTagStorageOfRegion = offset >= 0 && offset < region.tagPages();
            if (isTagStorageOfRegion) {
                // One frame of tag storage holds the tags of ratio() consecutive data pages. The loop stops early if
                // the region's data pages end before that.
                int firstDataPage = region.memStart() + offset * region.ratio();
                for (int pfn = firstDataPage; pfn < firstDataPage + region.ratio() && region.holds(pfn); pfn++) {
                    corruptTags(Ids.pfn(pfn));
                }
            }
        }
    }

    private void corruptTags(@PfnNo int pfn) {
        // Only the tags of a tagged page are valid, so only they can be corrupted.
        if (!structPages.has(pfn, FrameWord.MTE_TAGGED)) {
            return;
        }
        for (int granule = 0; granule < granules; granule++) {
            tags.set(pfn, granule, GARBAGE);
        }
    }

    /** If the frame that stores the page's tags is allocated, the write corrupts its data. */
    void afterTagWrite(@PfnNo int pfn, @Nullable HardwareListener listener) {
        for (TagRegion region : regions) {
            int storageFrame = region.tagStart() + (pfn - region.memStart()) / region.ratio();
            if (region.holds(pfn) && structPages.has(storageFrame, FrameWord.ALLOCATED)) {
                structPages.setData(storageFrame, GARBAGE);
            }
        }
        // Writing tags without a reservation is a bug, unless all tag storage was set aside at boot.
        if (listener != null && isReserved(pfn)) {
            listener.tagsWrittenInStorage(pfn);
        } else if (listener != null && !carvedOut) {
            listener.tagsWrittenWithoutStorage(pfn);
        }
    }

    void save(Snapshot.Writer out) {
        out.put(reserved);
    }

    void load(Snapshot.Reader in) {
        in.get(reserved);
    }
}
