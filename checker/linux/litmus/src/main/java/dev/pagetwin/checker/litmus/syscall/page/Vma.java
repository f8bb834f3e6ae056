package dev.pagetwin.checker.litmus.syscall.page;

/**
 * The attributes of the VMA at one page. Where VMAs split and merge is the kernel's choice, so it is not recorded.
 *
 * @param offset the page of the file that is mapped here; 0 for anonymous memory
 * @param flags one bit for each {@link Flag}
 */
public record Vma(Backing backing, int offset, int flags) {
    /** No VMA. */
    public static final Vma HOLE = new Vma(Backing.NONE, 0, 0);

    /** What is mapped. {@code SHARED} and {@code PRIVATE} map the program's file. */
    public enum Backing {
        NONE,
        ANON,
        SHARED,
        PRIVATE
    }

    /** The kernel's {@code VM_*} flags, and two facts about the PTE that a process knows for certain. */
    public enum Flag {
        READ,
        WRITE,
        MTE,
        LOCKED,
        DONTFORK,
        WIPEONFORK,
        DROPPABLE,
        HUGETLB,
        UFFD_MISSING,
        UFFD_WP,
        UFFD_MINOR,
        /** The PTE is a guard marker. */
        GUARD,
        /** The PTE maps the page that this process has pinned. */
        PINNED,
        EXEC
    }

    public boolean mapped() {
        return backing != Backing.NONE;
    }

    public boolean anonymous() {
        return backing == Backing.ANON;
    }

    public boolean shared() {
        return backing == Backing.SHARED;
    }

    public boolean fileBacked() {
        return mapped() && !anonymous();
    }

    public boolean has(Flag flag) {
        return (flags >> flag.ordinal() & 1) != 0;
    }

    /** Whether an access that needs {@code READ} or {@code WRITE} gets no SIGSEGV. */
    public boolean permits(Flag access) {
        return has(access) && !has(Flag.GUARD);
    }

    /** Whether the VMA is registered with userfaultfd. */
    public boolean hasUserfaultfd() {
        return has(Flag.UFFD_MISSING) || has(Flag.UFFD_WP) || has(Flag.UFFD_MINOR);
    }

    public Vma with(Flag flag, boolean on) {
        int bit = 1 << flag.ordinal();
        return new Vma(backing, offset, on ? flags | bit : flags & ~bit);
    }

    /**
     * The attributes of the page that lies {@code pages} further on in the same VMA, without the two flags that belong
     * to a PTE.
     */
    public Vma pagesFurtherOn(int pages) {
        return new Vma(backing, fileBacked() ? offset + pages : 0, flags)
                .with(Flag.GUARD, false)
                .with(Flag.PINNED, false);
    }

    /** These attributes without {@code GUARD} and {@code PINNED}, which belong to a PTE and not to its VMA. */
    public Vma withoutPteFlags() {
        return pagesFurtherOn(0);
    }
}
