package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.Prot;
import org.apiguardian.api.API;

/** A page table entry that is not empty. An empty entry ({@code pte_none}) has no object. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public sealed interface Pte
        // The clause fixes the order in which reflection lists these types. Otherwise javac would choose it.
        permits Pte.Present, Pte.Zero, Pte.Migration, Pte.Swap {
    /** A PTE that maps memory: either a normal page ({@link Present}) or the zero page ({@link Zero}). */
    interface Mapped {
        /** The access permissions. NONE means that the PTE still maps its page, but is {@code PROT_NONE}. */
        Prot prot();

        /** Whether the PTE has the tagged memory attribute. */
        boolean tagged();
    }

    /**
     * A PTE that maps a normal page. Allows accesses up to {@code prot}, and tag accesses if {@code tagged}.
     *
     * @param page the frame
     * @param prot the access permissions; NONE is {@code PROT_NONE}
     * @param tagged whether the PTE has the tagged memory attribute
     * @param dirty the dirty bit
     * @param age the access flag ({@code pte_young})
     * @param waits whether the PTE was made inaccessible because its page had no RAM to hold its tags. This happens
     *     only if the kernel reserves such tag storage on demand. A waiting PTE is {@code PROT_NONE} although its VMA
     *     is accessible, so that the next access faults, and reserves the storage if the page still has none
     */
    record Present(Pfn page, Prot prot, boolean tagged, boolean dirty, AccessFlag age, boolean waits)
            implements Pte, Mapped {
        /** A PTE that does not wait for tag storage. */
        public Present(Pfn page, Prot prot, boolean tagged, boolean dirty, AccessFlag age) {
            this(page, prot, tagged, dirty, age, /* waits= */ false);
        }

        /** A new, young PTE. */
        public Present(Pfn page, Prot prot, boolean tagged, boolean dirty) {
            this(page, prot, tagged, dirty, AccessFlag.YOUNG);
        }

        public Present withPage(Pfn value) {
            return new Present(value, prot, tagged, dirty, age, waits);
        }

        public Present withProt(Prot value) {
            return new Present(page, value, tagged, dirty, age, waits);
        }

        public Present withDirty(boolean value) {
            return new Present(page, prot, tagged, value, age, waits);
        }

        public Present withAge(AccessFlag value) {
            return new Present(page, prot, tagged, dirty, value, waits);
        }

        /** This PTE made clean and young, so that PTEs can be compared without regard to those two bits. */
        public Present unmarked() {
            return new Present(page, prot, tagged, /* dirty= */ false, AccessFlag.YOUNG, waits);
        }

        /** This PTE made {@code PROT_NONE} until its page has tag storage. */
        public Present waiting() {
            return new Present(page, Prot.NONE, tagged, dirty, age, /* waits= */ true);
        }

        /** The migration entry that replaces this PTE; {@code exclusive} says whether the page is exclusive. */
        public Migration migrating(boolean exclusive) {
            Migration.Kind kindIfReadOnly = exclusive ? Migration.Kind.READ_EXCLUSIVE : Migration.Kind.READ;
            return new Migration(page, prot.writable() ? Migration.Kind.WRITE : kindIfReadOnly, dirty);
        }

        /** Whether tags can be read through the PTE. */
        public boolean exposesTags() {
            return tagged && prot.readable();
        }
    }

    /**
     * A special PTE that maps the shared zero page and holds no reference. Reads return zero data and zero tags; a
     * write fault replaces it. Reclaim and migration ignore it.
     *
     * @param readable whether reads are allowed
     * @param tagged whether the PTE has the tagged memory attribute
     */
    record Zero(boolean readable, boolean tagged) implements Pte, Mapped {
        /** Never writable, whatever the VMA permits. */
        @Override
        public Prot prot() {
            return readable ? Prot.RO : Prot.NONE;
        }
    }

    /**
     * A swap entry. Every access faults. fork raises the slot's swap count, and mremap moves the entry unchanged.
     *
     * @param slot the swap slot
     * @param exclusive whether the page was exclusive before swap-out, and so will be exclusive again after swap-in
     */
    record Swap(SlotId slot, boolean exclusive) implements Pte {
        /** A copy without the exclusive bit, as after fork. */
        public Swap shared() {
            return new Swap(slot, /* exclusive= */ false);
        }
    }

    /**
     * A migration entry. The entry holds no reference on its page: the folio lock keeps the page alive. Accesses and
     * faults wait until the entry is removed. fork changes the entry's kind to READ, and mprotect makes it read-only.
     *
     * @param page the page that is migrated from, even after its content has been copied to the new page
     * @param kind whether the replaced PTE was writable, and whether its page was exclusive
     * @param dirty whether the replaced PTE was dirty
     */
    record Migration(Pfn page, Kind kind, boolean dirty) implements Pte {
        /** The type of a migration entry. */
        public enum Kind {
            /** Read-only; the page may be shared. */
            READ,
            /** Read-only; the page is exclusive. */
            READ_EXCLUSIVE,
            /** Writable after migration, if the VMA still allows writes. The page is exclusive, or is a shmem page. */
            WRITE
        }

        public boolean writable() {
            return kind == Kind.WRITE;
        }

        /** Whether an anonymous page is exclusive again after migration. */
        public boolean exclusive() {
            return kind != Kind.READ;
        }

        /** A read-only copy. */
        public Migration readOnly() {
            return writable() ? new Migration(page, Kind.READ_EXCLUSIVE, dirty) : this;
        }

        /** A copy that is neither writable nor exclusive, as after fork. */
        public Migration shared() {
            return new Migration(page, Kind.READ, dirty);
        }
    }
}
