package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.id.Rejection;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ranks rejections by how valuable it is to test them: lowest for a missing object, highest for contention with another
 * task. The ranks only steer random choices, so the grouping is rough.
 */
public final class RejectionRanks {
    /** The rank of a step whose process, page, slot or other object is missing or of the wrong kind. */
    public static final int MISSING_OBJECT = 1;

    /** The step's objects exist, but do not permit it. A held mmap lock or folio lock has only this rank. */
    public static final int FORBIDDEN = 2;

    /** Other work, such as a writeback, must be done first, or the step does not suit the folio. */
    public static final int CONTENDED = 3;

    /** The highest rank: the step needs a page's tags, a PTE, a slot or a frame that another task has claimed. */
    private static final int CLAIMED = 4;

    private RejectionRanks() {}

    /** 0 if the step is not rejected. */
    public static int rank(@Nullable Rejection reason) {
        if (reason == null) {
            return 0;
        }
        return switch (reason) {
            case NO_SUCH_CALL,
                    NO_SUCH_MM,
                    MM_EXISTS,
                    LAST_MM,
                    OUT_OF_RANGE,
                    ALREADY_MAPPED,
                    NOT_MAPPED,
                    POPULATED,
                    SPANS_VMAS,
                    NOT_ALIGNED,
                    OVERLAPS,
                    NOT_PRESENT,
                    NOT_SWAPPED,
                    PAGE_IN_USE,
                    PAGE_FREE,
                    NOT_ISOLATED,
                    NOT_UNDER_WRITEBACK,
                    SWAP_NOT_ON,
                    SWAP_NOT_OFF,
                    NO_SWAPOFF_RUNNING,
                    NOT_IN_SLOT_CACHE,
                    SLOT_UNUSED,
                    NOT_MIGRATING,
                    FILE_BACKED,
                    NOT_FILE_BACKED,
                    NOT_RESIDENT,
                    NOT_ZERO_PAGE,
                    NOT_LAZY_FREE,
                    NOT_PMD_MAPPED,
                    NOT_WAITING -> MISSING_OBJECT;
            case MMAP_LOCKED,
                    NOT_PERMITTED,
                    NOT_ACCESSIBLE,
                    NOT_TAGGED,
                    NOT_CACHED,
                    SLOT_IN_USE,
                    FOLIO_LOCKED,
                    CACHED,
                    CANNOT_FAIL,
                    TAGS_VALID,
                    EXCLUSIVE,
                    NOT_COPIED,
                    LAZY_FREE,
                    MERGED,
                    NOT_PINNED,
                    HAS_STORAGE,
                    TAGGABLE -> FORBIDDEN;
            case SHARED,
                    STILL_MAPPED,
                    CLEAN,
                    DIRTY,
                    UNDER_WRITEBACK,
                    SLOT_HAS_USERS,
                    SLOT_READABLE,
                    NO_BYPASS,
                    TAGS_NOT_CLEARED,
                    COPIED,
                    NOT_LARGE,
                    LARGE,
                    PMD_MAPPED,
                    NOT_MOVED,
                    MOVED,
                    STILL_MIGRATING,
                    WRITABLE,
                    DIFFERENT,
                    NOT_EXCLUSIVE,
                    PINNED,
                    MLOCKED,
                    SWAPOFF_RUNNING,
                    HIGHER_PRIORITY_DEVICE_HAS_ROOM,
                    NOT_TAGGABLE,
                    TAG_STORAGE,
                    NO_STORAGE,
                    BLOCK_IN_USE,
                    STORAGE_LOCKED -> CONTENDED;
            case TAGS_LOCKED, PTE_LOCKED, SLOT_CLAIMED, HOLDS_TAGS -> CLAIMED;
        };
    }
}
