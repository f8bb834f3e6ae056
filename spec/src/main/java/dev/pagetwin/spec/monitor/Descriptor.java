package dev.pagetwin.spec.monitor;

/**
 * A valid entry of an arm64 page table, at any level (Arm ARM, "Translation table descriptor formats").
 *
 * @param frame the first page frame that it maps; for a table entry, the frame of the next table
 * @param table whether it points to a table of the next level. All other flags of a table entry are false.
 * @param contiguous {@code PTE_CONT}: the entry is part of a block of entries that may share one TLB entry
 * @param tagged whether the memory type is MTE's tagged memory
 * @param user whether user space may access the memory
 * @param writable whether writes are permitted. If the entry is not dirty yet, hardware makes it dirty first (DBM)
 * @param dirty hardware's dirty state. Only while it is set can a write proceed without an update of the entry
 * @param softwareDirty Linux's {@code PTE_DIRTY}
 * @param young the access flag
 * @param special Linux's {@code PTE_SPECIAL}, which the zero page has
 * @param attributes the other bits of its memory type, shareability and scope
 */
public record Descriptor(
        long frame,
        boolean table,
        boolean contiguous,
        boolean tagged,
        boolean user,
        boolean executable,
        boolean writable,
        boolean dirty,
        boolean softwareDirty,
        boolean young,
        boolean special,
        int attributes) {

    public static Descriptor ofTable(long frame) {
        return new Descriptor(
                frame,
                /* table= */ true,
                /* contiguous= */ false,
                /* tagged= */ false,
                /* user= */ false,
                /* executable= */ false,
                /* writable= */ false,
                /* dirty= */ false,
                /* softwareDirty= */ false,
                /* young= */ false,
                /* special= */ false,
                /* attributes= */ 0);
    }

    /**
     * Whether both descriptors map the same memory with the same size, so that a TLB may safely hold both for one
     * address. The tagged attribute is not compared, since Arm lets it change without break-before-make.
     */
    boolean hasSameMappingAs(Descriptor other) {
        return frame == other.frame && table == other.table && contiguous == other.contiguous;
    }

    /**
     * Whether the other descriptor allows every access that this descriptor allows. For writes, {@code dirty} is
     * compared rather than {@code writable}. A clean entry in a TLB lets no write through: hardware first reads the
     * page table again.
     */
    boolean allowsNoMoreThan(Descriptor other) {
        return tagged == other.tagged
                && (other.user || !user)
                && (other.executable || !executable)
                && (other.dirty || !dirty);
    }

    /**
     * Whether the other descriptor results from setting or clearing {@code PTE_CONT} in this descriptor (folding or
     * unfolding its block). The other descriptor may also have become dirty, since the PTEs of a block share their
     * dirty state.
     */
    boolean isRefoldedAs(Descriptor other) {
        return frame == other.frame
                && !table
                && !other.table
                && contiguous != other.contiguous
                && hasSamePermissionsAs(other)
                && allowsNoMoreThan(other);
    }

    boolean hasSamePermissionsAs(Descriptor other) {
        return tagged == other.tagged
                && user == other.user
                && executable == other.executable
                && writable == other.writable
                && attributes == other.attributes;
    }

    /** Whether Linux considers the entry dirty ({@code pte_dirty}), by hardware's dirty state or by its own bit. */
    boolean isPteDirty() {
        return dirty || softwareDirty;
    }

    boolean exposesTags() {
        return tagged && user;
    }

    /** This descriptor without the access flag and {@code PTE_DIRTY}, whose changes need no flush. */
    Descriptor withoutAgeAndSoftwareDirty() {
        return new Descriptor(
                frame,
                table,
                contiguous,
                tagged,
                user,
                executable,
                writable,
                dirty,
                /* softwareDirty= */ false,
                /* young= */ false,
                special,
                attributes);
    }
}
