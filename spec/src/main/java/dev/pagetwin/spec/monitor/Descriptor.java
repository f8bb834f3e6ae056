package dev.pagetwin.spec.monitor;

/**
 * A valid entry of an arm64 page table, at any level (Arm ARM, "Translation table descriptor formats").
 *
 * @param frame the first page frame that it maps, or that of the next table
 * @param table whether it points to a table. A walk cache holds such an entry; its further fields are false.
 * @param writable whether a write is allowed, at once or after hardware has set the dirty state (DBM)
 * @param dirty whether a write needs no update of the entry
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

    /** An entry that points to the table in this frame. */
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
                0);
    }

    /**
     * Whether a TLB may hold both descriptors for one address. Arm lets memory change between tagged and untagged in
     * place.
     */
    boolean hasSameMappingAs(Descriptor other) {
        return frame == other.frame && table == other.table && contiguous == other.contiguous;
    }

    /**
     * Whether every access that this descriptor allows is allowed by the other too. Only a dirty descriptor allows
     * writes: the first write through a clean one reads the page table again.
     */
    boolean allowsNoMoreThan(Descriptor other) {
        return tagged == other.tagged
                && (other.user || !user)
                && (other.executable || !executable)
                && (other.dirty || !dirty);
    }

    /**
     * Whether the other descriptor is this one after its contpte block was folded or unfolded: {@code PTE_CONT}
     * differs, and the other may have become dirty with its block.
     */
    boolean isRefoldedAs(Descriptor other) {
        return frame == other.frame
                && !table
                && !other.table
                && contiguous != other.contiguous
                && hasSamePermissionsAs(other)
                && allowsNoMoreThan(other);
    }

    /** Whether both descriptors have the same permissions and memory attributes. */
    boolean hasSamePermissionsAs(Descriptor other) {
        return tagged == other.tagged
                && user == other.user
                && executable == other.executable
                && writable == other.writable
                && attributes == other.attributes;
    }

    /** Whether Linux takes the entry for dirty ({@code pte_dirty}): by the hardware's state or by its own bit. */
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
