package dev.pagetwin.checker.model.report.diagram;

import java.util.Locale;

/** The boxes of the state diagrams. The order of the constants affects where they are drawn. */
public enum DiagramState {
    TAGS_IN_PAGE(Diagram.OVERVIEW, "tags in the page", "The page has PG_mte_tagged, and nothing is saved for it."),
    TAGS_IN_BOTH(
            Diagram.OVERVIEW,
            "in the page, and saved",
            "The page is in the swap cache, and its slot has saved tags. The page's own tags may be newer."),
    TAGS_SAVED(Diagram.OVERVIEW, "only saved, by swap slot", "The page is gone, or was read back and has no tags yet."),

    PTE_NONE(Diagram.PTE, "none", "Nothing is mapped. The PTE of a swapped shmem page is none too."),
    PTE_PRESENT(Diagram.PTE, "present", "It is writable, read-only or PROT_NONE. The zero page counts too."),
    PTE_SWAP(Diagram.PTE, "swap entry", "It names a swap slot, and remembers whether the page was exclusive."),
    PTE_MIGRATION(Diagram.PTE, "migration entry", "The folio is locked for a migration or split. Faults wait."),

    PAGE_FREE(Diagram.PAGE, "free", "The frame belongs to no folio."),
    PAGE_UNTAGGED(Diagram.PAGE, "untagged", "The tags are undefined, so no PTE may expose them."),
    PAGE_LOCKED(Diagram.PAGE, "PG_mte_lock", "One task is initialising the tags. Others wait."),
    PAGE_TAGGED(Diagram.PAGE, "PG_mte_tagged", "The tags are valid."),

    SLOT_FREE(
            Diagram.SLOT,
            "free",
            "Nothing refers to the slot. It may wait in the swap slot cache before it can be allocated again."),
    SLOT_BOTH(
            Diagram.SLOT,
            "page and entries",
            "Swap entries name the slot, and its page is in the swap cache or in a read that bypasses it."),
    SLOT_PAGE(Diagram.SLOT, "page only", "The swap count is 0, but such a page keeps the slot."),
    SLOT_ENTRIES(Diagram.SLOT, "entries only", "The page is swapped out. The device has its data."),

    SAVED_NONE(Diagram.SAVED_TAGS, "no saved tags", "The slot is not in use, or no tags were saved for it."),
    SAVED_ONE(Diagram.SAVED_TAGS, "saved, 1 swap entry", "One PTE, or the shmem file, needs the tags."),
    SAVED_SHARED(
            Diagram.SAVED_TAGS,
            "saved, 2+ swap entries",
            "There is still one copy of the tags, for all these entries."),
    SAVED_CACHED(
            Diagram.SAVED_TAGS,
            "saved, no swap entry",
            "A page keeps the slot. If it stays clean, reclaim can drop it without another writeback."),

    BLOCK_FREE(Diagram.TAG_STORAGE, "free", "The block holds neither data nor tags."),
    BLOCK_CLAIMED(
            Diagram.TAG_STORAGE, "being claimed", "A reservation waits for the block. Any data must migrate out."),
    BLOCK_TAGS(Diagram.TAG_STORAGE, "holds tags", "At least one page has reserved the block."),
    BLOCK_DATA(
            Diagram.TAG_STORAGE,
            "holds data",
            "A frame of the block is allocated, for a page that cannot expose tags."),

    CONT_EMPTY(Diagram.CONTPTE, "no present PTE", "No PTE of the block is present. PMD mappings are left out."),
    CONT_FOLDED(Diagram.CONTPTE, "folded", "Every PTE has PTE_CONT, so a TLB may hold one entry for all."),
    CONT_UNFOLDED(Diagram.CONTPTE, "unfolded", "Some PTE is present, and none has PTE_CONT.");

    private final Diagram diagram;
    private final String label;
    private final String meaning;

    DiagramState(Diagram diagram, String label, String meaning) {
        this.diagram = diagram;
        this.label = label;
        this.meaning = meaning;
    }

    public Diagram diagram() {
        return diagram;
    }

    /** The name in files, such as {@code pte_swap}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String label() {
        return label;
    }

    public String meaning() {
        return meaning;
    }
}
