package dev.pagetwin.spec.state;

import java.util.List;
import java.util.Objects;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The model's only shmem file, as an immutable value. It stands for a memfd, or for the file behind shared anonymous
 * memory. An offset into the file counts pages.
 *
 * @param entries the page cache: for each offset, a page in memory or a swap slot. An offset without an entry is a hole
 * @param ghost the data and tags that were last stored at each offset, and so must be read back. A kernel has no such
 *     state; the invariants compare memory with it
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record SharedFile(IdMap<Offset, FileEntry> entries, IdMap<Offset, Content> ghost) {
    /** A file with a hole at each of these offsets. {@code granules} is the number of tags per page. */
    public static SharedFile empty(List<Offset> offsets, int granules) {
        return new SharedFile(IdMap.empty(offsets), IdMap.filled(offsets, Content.zero(granules)));
    }

    /** The page in memory at the offset, or null. */
    public @Nullable Pfn resident(Offset offset) {
        return entries.get(offset) instanceof FileEntry.Resident r ? r.page() : null;
    }

    /** The swap slot of the page at the offset, or null if that page is not swapped out. */
    public @Nullable SlotId swapped(Offset offset) {
        return entries.get(offset) instanceof FileEntry.Swapped s ? s.slot() : null;
    }

    /** The offset of the page, or null if the page is not in the file. */
    public @Nullable Offset offsetOf(Pfn page) {
        return entries.first(
                entry -> entry instanceof FileEntry.Resident r && r.page().equals(page));
    }

    /** Whether the page is in the page cache. */
    public boolean holds(Pfn page) {
        return offsetOf(page) != null;
    }

    /** How many offsets refer to the swap slot: 0 or 1. */
    public int users(SlotId slot) {
        return entries.count(
                entry -> entry instanceof FileEntry.Swapped s && s.slot().equals(slot));
    }

    public SharedFile with(Offset offset, FileEntry entry) {
        return new SharedFile(entries.with(offset, entry), ghost);
    }

    /** A copy with a hole at the offset. */
    public SharedFile without(Offset offset) {
        return new SharedFile(entries.without(offset), ghost);
    }

    /** A copy in which {@code newPage} takes the place of {@code oldPage}, if the file contains {@code oldPage}. */
    public SharedFile replaced(Pfn oldPage, Pfn newPage) {
        IdMap<Offset, FileEntry> newEntries = entries.map(entry ->
                Objects.equals(entry, new FileEntry.Resident(oldPage)) ? new FileEntry.Resident(newPage) : entry);
        return new SharedFile(newEntries, ghost);
    }

    /** A copy that expects to read {@code stored} at the offset. */
    public SharedFile withGhost(Offset offset, Content stored) {
        return new SharedFile(entries, ghost.with(offset, stored));
    }
}
