package dev.pagetwin.checker.litmus.syscall.page;

/**
 * The attributes that one page of a process has from its VMA, in the system call specification. The specification keeps
 * them for each page, and does not record where VMAs begin and end, since that is the kernel's choice.
 *
 * @param offset the page of the file that is mapped here; 0 for anonymous memory
 * @param flags one bit for each {@link Flag}
 */
public record Vma(Backing backing, int offset, int flags) {
    /** No VMA. */
    public static final Vma HOLE = new Vma(Backing.NONE, /* offset= */ 0, /* flags= */ 0);

    /** What is mapped. {@code SHARED} and {@code PRIVATE} map the one file that a test program has. */
    public enum Backing {
        NONE,
        ANON,
        SHARED,
        PRIVATE
    }

    /** The kernel's {@code VM_*} flags, and also {@code GUARD} and {@code PINNED}, which describe the page's PTE. */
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
     * The attributes of the page that lies {@code pages} further on in the same VMA. {@code GUARD} and {@code PINNED}
     * are cleared, since they belong to this page's PTE.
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
