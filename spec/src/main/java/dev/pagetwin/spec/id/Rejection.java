package dev.pagetwin.spec.id;

import java.util.Locale;
import org.apiguardian.api.API;

/**
 * The reason why a step of the model cannot be taken: the precondition that it fails. A rejected step changes no state,
 * in the specification or in the implementation.
 *
 * <p>Each constant describes what the step has found. For example, a step that needs a dirty folio is rejected with
 * {@link #CLEAN}.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum Rejection {
    // Address spaces and their calls in progress
    NO_SUCH_MM("the address space does not exist"),
    MM_EXISTS("the address space exists already"),
    LAST_MM("the last address space that is not being torn down does not exit"),
    MMAP_LOCKED("the address space has another call in progress, or is being forked into"),
    NO_SUCH_CALL("the address space has no call in progress that this is a step of"),

    // Address ranges, VMAs and the shmem file
    OUT_OF_RANGE("the range leaves the address space"),
    ALREADY_MAPPED("a page of the range has a VMA already"),
    NOT_MAPPED("a page of the range has no VMA, or the page has no PTE that maps it"),
    SPANS_VMAS("the pages of the range lie in different VMAs"),
    NOT_ALIGNED("the addresses, frames or slots are not a naturally aligned range of the folio's size"),
    OVERLAPS("the new range overlaps the old one"),
    FILE_BACKED("the VMA maps the shmem file, or the page is in the page cache, where another path is responsible"),
    NOT_FILE_BACKED("the VMA does not map the shmem file, or the page is not in the page cache"),
    NOT_RESIDENT("the page cache has no page at the offset"),
    NOT_PERMITTED("the VMA does not permit it"),

    // PTEs
    POPULATED("the PTE, or the shmem file at the offset, is not empty"),
    NOT_PRESENT("the PTE is not present"),
    NOT_SWAPPED("the PTE, or what the shmem file has at the offset, is not a swap entry"),
    NOT_MIGRATING("the PTE is not a migration entry"),
    NOT_ZERO_PAGE("the PTE does not map the zero page"),
    NOT_ACCESSIBLE("the PTE does not permit the access"),
    NOT_TAGGED("the PTE does not have the tagged attribute"),
    PTE_LOCKED("a call in progress holds the page table lock"),

    // Frames, their owners and their pins
    PAGE_IN_USE("the frame is not free"),
    PAGE_FREE("the frame is free"),
    EXCLUSIVE("the page has one owner, so the write fault reuses it"),
    SHARED("the page has other owners, so the write fault copies it"),
    NOT_EXCLUSIVE("the page is not exclusive, so it cannot be pinned"),
    PINNED("the page, or the address, is pinned"),
    NOT_PINNED("the page, or the address, is not pinned"),

    // The initialisation of a page's tags
    TAGS_LOCKED("another task holds PG_mte_lock and is initialising the page's tags"),
    TAGS_NOT_CLEARED("the page's tags have to be cleared before the PTE may expose them"),
    TAGS_VALID("the page's tags need no clearing"),

    // Folios in reclaim, migration and splitting
    FOLIO_LOCKED("the folio lock is held by reclaim or migration"),
    MLOCKED("the VMA is locked in memory"),
    NOT_ISOLATED("the path has not isolated the folio"),
    NOT_COPIED("the folio under migration was not copied to a destination"),
    COPIED("the folio under migration has another destination already"),
    NOT_LARGE("the folio is order 0, or not above the target order of the split"),
    LARGE("the folio has several pages, and would have to be split first"),
    PMD_MAPPED("a PMD mapping maps the page, and would have to be split first"),
    NOT_PMD_MAPPED("no PMD mapping begins at the address"),
    NOT_MOVED("the migration destination has not replaced the folio"),
    MOVED("the migration destination has replaced the folio"),
    CACHED("the folio is in the swap cache"),
    NOT_CACHED("the folio, or the slot's folio, is not in the swap cache"),

    // KSM, which merges equal pages that are write-protected
    WRITABLE("some PTE may write to the page"),
    DIFFERENT("the pages are not equal, or have tags"),
    MERGED("the PTE maps that page already"),

    // MADV_FREE, unmapping and writeback
    LAZY_FREE("the folio is lazily freed, so it needs no slot"),
    NOT_LAZY_FREE("the folio is not lazily freed"),
    STILL_MAPPED("the folio is still mapped"),
    STILL_MIGRATING("migration entries still refer to the folio"),
    CLEAN("the folio is clean"),
    DIRTY("the folio is dirty"),
    UNDER_WRITEBACK("the device is still writing the folio"),
    NOT_UNDER_WRITEBACK("the device is not writing the folio"),

    // Swap devices and swap slots.
    SWAP_NOT_ON("the swap device is not enabled, or none is"),
    SWAP_NOT_OFF("the swap device is not off"),
    NO_SWAPOFF_RUNNING("no swapoff is running on this swap device"),
    SWAPOFF_RUNNING("a swapoff is running on another swap device"),
    HIGHER_PRIORITY_DEVICE_HAS_ROOM("a swap device of higher priority has room"),
    SLOT_IN_USE("the slot is not free"),
    SLOT_UNUSED("the slot has no user"),
    SLOT_HAS_USERS("the slot still has users"),
    NOT_IN_SLOT_CACHE("the slot is not waiting in the swap slot cache"),
    SLOT_CLAIMED("a swap cache bypass read has claimed the slot"),
    SLOT_READABLE("the slot can be read, so the fault has no reason to start again"),
    NO_BYPASS("the step cannot bypass the swap cache: the device is not synchronous or the slot is shared"),

    // Dynamic tag storage.
    NOT_TAGGABLE("the page cannot get tag storage: it is tag storage itself, or outside every region"),
    TAGGABLE("the page can get tag storage"),
    HOLDS_TAGS("the frame is tag storage that holds tags, or is about to"),
    TAG_STORAGE("the page is tag storage"),
    NO_STORAGE("the page has no tag storage"),
    HAS_STORAGE("the page has tag storage, or would get it without waiting"),
    STORAGE_LOCKED("another task is reserving tag storage"),
    BLOCK_IN_USE("the block of tag storage holds data"),
    NOT_WAITING("the PTE does not wait for tag storage"),

    // A step that injects a failure.
    CANNOT_FAIL("the step cannot fail in this way, with these settings or in this state");

    private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');
    private final String description;

    Rejection(String description) {
        this.description = description;
    }

    /** The reason in words, for error messages. */
    public String description() {
        return description;
    }

    /** The name in counterexample files, such as {@code mmap-locked}. */
    public String text() {
        return text;
    }
}
