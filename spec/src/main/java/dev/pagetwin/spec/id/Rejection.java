package dev.pagetwin.spec.id;

import java.util.Locale;

/** The failed precondition of a rejected operation. Neither specification nor implementation changes state. */
public enum Rejection {
    /** The address space does not exist. */
    NO_SUCH_MM,
    /** The address space exists already. */
    MM_EXISTS,
    /** The last address space that is not being torn down does not exit. */
    LAST_MM,
    /** The address space has another call in progress, or is being forked into. */
    MMAP_LOCKED,
    /** The address space has no call in progress that this is a step of. */
    NO_SUCH_CALL,
    /** The range leaves the address space. */
    OUT_OF_RANGE,
    /** A page of the range has a VMA already. */
    ALREADY_MAPPED,
    /** A page of the range has no VMA, or the page has no PTE that maps it. */
    NOT_MAPPED,
    /** The pages of the range lie in different VMAs. */
    SPANS_VMAS,
    /** The addresses, frames or slots are not a naturally aligned range of the folio's size. */
    NOT_ALIGNED,
    /** The new range overlaps the old one. */
    OVERLAPS,
    /** The VMA maps the shmem file, or the page is in the page cache, where another path is responsible. */
    FILE_BACKED,
    /** The VMA does not map the shmem file, or the page is not in the page cache. */
    NOT_FILE_BACKED,
    /** The page cache has no page at the offset. */
    NOT_RESIDENT,
    /** The VMA does not permit it. */
    NOT_PERMITTED,
    /** The PTE, or the shmem file at the offset, is not empty. */
    POPULATED,
    /** The PTE is not present. */
    NOT_PRESENT,
    /** The PTE, or what the shmem file has at the offset, is not a swap entry. */
    NOT_SWAPPED,
    /** The PTE is not a migration entry. */
    NOT_MIGRATING,
    /** The PTE does not map the zero page. */
    NOT_ZERO_PAGE,
    /** The PTE does not permit the access. */
    NOT_ACCESSIBLE,
    /** The PTE does not have the tagged attribute. */
    NOT_TAGGED,
    /** A call in progress holds the page table lock. */
    PTE_LOCKED,
    /** The frame is not free. */
    PAGE_IN_USE,
    /** The frame is free. */
    PAGE_FREE,
    /** The page has one owner, so the write fault reuses it. */
    EXCLUSIVE,
    /** The page has other owners, so the write fault copies it. */
    SHARED,
    /** The page is not exclusive, so it cannot be pinned. */
    NOT_EXCLUSIVE,
    /** The page, or the address, is pinned. */
    PINNED,
    /** The page, or the address, is not pinned. */
    NOT_PINNED,
    /** Another task holds {@code PG_mte_lock} and is initialising the page's tags. */
    TAGS_LOCKED,
    /** The page's tags have to be cleared before the PTE may expose them. */
    TAGS_NOT_CLEARED,
    /** The page's tags need no clearing. */
    TAGS_VALID,
    /** The folio lock is held by reclaim or migration. */
    FOLIO_LOCKED,
    /** The VMA is locked in memory. */
    MLOCKED,
    /** The path has not isolated the folio. */
    NOT_ISOLATED,
    /** The folio under migration has no destination. */
    NOT_COPIED,
    /** The folio under migration has another destination already. */
    COPIED,
    /** The folio is order 0, or not above the target order of the split. */
    NOT_LARGE,
    /** The folio has several pages, and would have to be split first. */
    LARGE,
    /** A PMD mapping maps the page, and would have to be split first. */
    PMD_MAPPED,
    /** No PMD mapping begins at the address. */
    NOT_PMD_MAPPED,
    /** The migration destination has not replaced the folio. */
    NOT_MOVED,
    /** The migration destination has replaced the folio. */
    MOVED,
    /** The folio is in the swap cache. */
    CACHED,
    /** The folio, or the slot's folio, is not in the swap cache. */
    NOT_CACHED,
    /** Some PTE may write to the page. */
    WRITABLE,
    /** The pages are not equal, or have tags. */
    DIFFERENT,
    /** The PTE maps that page already. */
    MERGED,
    /** The folio is lazily freed, so it needs no slot. */
    LAZY_FREE,
    /** The folio is not lazily freed. */
    NOT_LAZY_FREE,
    /** The folio is still mapped. */
    STILL_MAPPED,
    /** Migration entries still refer to the folio. */
    STILL_MIGRATING,
    /** The folio is clean. */
    CLEAN,
    /** The folio is dirty. */
    DIRTY,
    /** The device is still writing the folio. */
    UNDER_WRITEBACK,
    /** The device is not writing the folio. */
    NOT_UNDER_WRITEBACK,
    /** The swap device is not enabled, or none is. */
    SWAP_NOT_ON,
    /** The swap device is not off. */
    SWAP_NOT_OFF,
    /** No swapoff is running on this swap device. */
    NO_SWAPOFF_RUNNING,
    /** A swapoff is running on another swap device. */
    SWAPOFF_RUNNING,
    /** A swap device of higher priority has room. */
    HIGHER_PRIORITY_DEVICE_HAS_ROOM,
    /** The slot is not free. */
    SLOT_IN_USE,
    /** The slot has no user. */
    SLOT_UNUSED,
    /** The slot still has users. */
    SLOT_HAS_USERS,
    /** The slot is not waiting in the swap slot cache. */
    NOT_IN_SLOT_CACHE,
    /** A swap cache bypass read has claimed the slot. */
    SLOT_CLAIMED,
    /** The slot can be read, so the fault has no reason to start again. */
    SLOT_READABLE,
    /** The step cannot bypass the swap cache: the device is not synchronous or the slot is shared. */
    NO_BYPASS,
    /** The page cannot get tag storage: it is tag storage itself, or outside every region. */
    NOT_TAGGABLE,
    /** The page can get tag storage. */
    TAGGABLE,
    /** The frame is tag storage that holds tags, or is about to. */
    HOLDS_TAGS,
    /** The page is tag storage. */
    TAG_STORAGE,
    /** The page has no tag storage. */
    NO_STORAGE,
    /** The page has tag storage. */
    HAS_STORAGE,
    /** Another task is reserving tag storage. */
    STORAGE_LOCKED,
    /** The block of tag storage holds data. */
    BLOCK_IN_USE,
    /** The PTE does not wait for tag storage. */
    NOT_WAITING,
    /** This site cannot fail in this way, in this profile or state. */
    CANNOT_FAIL;

    private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** The name in counterexample files, such as {@code mmap-locked}. */
    public String text() {
        return text;
    }
}
