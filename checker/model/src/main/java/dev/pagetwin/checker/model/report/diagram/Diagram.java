package dev.pagetwin.checker.model.report.diagram;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The state diagrams that explain the model, each of one kind of object, such as a PTE. */
public enum Diagram {
    OVERVIEW("Where a page's tags are", """
            A swap device stores data, but no tags. So the kernel saves a page's tags under its swap slot, and every
            path that brings the page back must restore them before the slot is freed."""),
    PTE("PTE", """
            The page table entry of one address. fork and mremap carry every kind of entry to a new place, and zap must
            release what each kind holds. A PMD mapping counts here as a PTE for each of its pages."""),
    PAGE("Page", """
            One page frame. A page that is read from swap starts untagged. If a tagged PTE is set first, its tags are
            zeroed, so a forgotten restore loses them silently."""),
    SLOT("Swap entry and slot", """
            A swap entry names a slot, and the slot's swap count is the number of such entries. The slot is in use while
            it has an entry or a page."""),
    SAVED_TAGS("Tag store", """
            Saved tags belong to the swap slot, not to a process. After fork they stay there, in one copy: the child gets
            the swap entry, and the swap count rises. They are freed with the slot, when the last swap entry is gone and
            the page has left the swap cache. If the slot goes to the swap slot cache, they may stay until that is flushed."""),
    TAG_STORAGE("Dynamic tag storage", """
            One block of the memory that holds the tags of resident pages. It may hold data while no page needs it.
            A tagged PTE stays PROT_NONE until its page has storage, and the fault claims the block."""),
    CONTPTE("contpte", """
            One aligned block of PTEs. It can be folded if it maps aligned, consecutive pages of one folio with equal
            attributes. Clearing, replacing or protecting only a part of it unfolds it first, and so does a path that
            goes PTE by PTE. So munmap, mprotect, mremap, fork, COW, reclaim and migration can all unfold it. A change of
            the young or dirty bit does not. The specification only says what a folded block must satisfy, so these
            arrows are those of the reference implementation.""");

    private final String title;
    private final String introduction;

    Diagram(String title, String introduction) {
        this.title = title;
        this.introduction = introduction;
    }

    /** The name in links and file names, such as {@code saved-tags}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public String title() {
        return title;
    }

    public String introduction() {
        return introduction;
    }

    public List<DiagramState> states() {
        return Stream.of(DiagramState.values())
                .filter(state -> state.diagram() == this)
                .toList();
    }

    /** Why {@code linux conform} cannot observe this diagram's states in a kernel, or empty if it can. */
    public String whyNotCompared() {
        return this == TAG_STORAGE ? "No released kernel has dynamic tag storage." : "";
    }
}
