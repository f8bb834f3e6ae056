package dev.pagetwin.impl.manager;

import org.apiguardian.api.API;

/** What a {@link Manager} counts, as {@code /proc/vmstat} does. */
@API(status = API.Status.EXPERIMENTAL, since = "5.0")
public enum VmEvent {
    /** Pages that faults have allocated in tagged mappings. */
    TAGGED_ALLOCATION,
    /** Pages that faults have allocated in other mappings. */
    UNTAGGED_ALLOCATION,
    /** Large folios that faults have allocated. */
    LARGE_FOLIO,
    /** Large folios that were split. */
    SPLIT,
    /** Allocations that found no free frame, and so began to reclaim. */
    ALLOCATION_STALL,
    /** Pages that were swapped out. */
    SWAP_OUT,
    /** Pages that were read from swap. */
    SWAP_IN,
    /** Faults on a tagged page that had no tag storage. */
    STORAGE_FAULT,
    /** Times that a pinned page kept a block of tag storage from being used. */
    BUSY_BLOCK,
    /** Pages that were migrated to free tag storage or to obtain it. */
    MIGRATION_FOR_TAGS,
    /** Pages that were migrated out of CMA or tag storage for a long-term pin. */
    MIGRATION_FOR_PIN,
    /** Pages that were migrated out of a device's way. */
    MIGRATION_FOR_DEVICE
}
