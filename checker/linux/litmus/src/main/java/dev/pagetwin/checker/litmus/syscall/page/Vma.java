package dev.pagetwin.checker.litmus.syscall.page;

/**
 * The attributes that one page has from its VMA. Where VMAs begin and end is not recorded, since that is the kernel's
 * choice. {@code offset} is in pages, and 0 for anonymous memory. {@code flags} has a bit for each {@link Flag}.
 */
public record Vma(Backing backing, int offset, int flags) {
    public static final Vma HOLE = new Vma(Backing.NONE, /* offset= */ 0, /* flags= */ 0);

    /** {@code SHARED} and {@code PRIVATE} map the one file that a test program has. */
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

    public boolean hasUserfaultfd() {
        return has(Flag.UFFD_MISSING) || has(Flag.UFFD_WP) || has(Flag.UFFD_MINOR);
    }

    public Vma with(Flag flag, boolean on) {
        int bit = 1 << flag.ordinal();
        return new Vma(backing, offset, on ? flags | bit : flags & ~bit);
    }

    /**
     * The attributes {@code pages} further on in the VMA, without {@code GUARD} and {@code PINNED}, which belong to
     * this PTE.
     */
    public Vma pagesFurtherOn(int pages) {
        return new Vma(backing, fileBacked() ? offset + pages : 0, flags)
                .with(Flag.GUARD, false)
                .with(Flag.PINNED, false);
    }

    public Vma withoutPteFlags() {
        return pagesFurtherOn(0);
    }
}
