package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.Prot;
import org.apiguardian.api.API;

/** A page table entry that is not empty. An empty entry ({@code pte_none}) has no object. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public sealed interface Pte
        // Searches and reports follow the order of this list. Without the list, javac would choose the order.
        permits Pte.Present, Pte.Zero, Pte.Migration, Pte.Swap {
    /** A present PTE, for a normal page or the zero page. */
    interface Mapped {
        /** The access permissions; NONE is a present {@code PROT_NONE} PTE. */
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
     * @param age the access flag
     * @param waits whether the PTE waits for tag storage. It is then {@code PROT_NONE} although its VMA is accessible,
     *     so that the next access faults and reserves the storage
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

        /** The migration entry that replaces this PTE. */
        public Migration migrating(boolean exclusive) {
            Migration.Kind readOnly = exclusive ? Migration.Kind.READ_EXCLUSIVE : Migration.Kind.READ;
            return new Migration(page, prot.writable() ? Migration.Kind.WRITE : readOnly, dirty);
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
     * A swap entry. Every access faults. fork raises the swap count; mremap moves it unchanged.
     *
     * @param slot the swap slot
     * @param exclusive whether the page was exclusive, and will be after swap-in
     */
    record Swap(SlotId slot, boolean exclusive) implements Pte {
        /** A copy without the exclusive bit, as after fork. */
        public Swap shared() {
            return new Swap(slot, /* exclusive= */ false);
        }
    }

    /**
     * A migration entry. It holds no reference: the folio lock keeps the page alive. Accesses and faults wait until it
     * is removed. fork turns it into READ, and mprotect makes it read-only.
     *
     * @param page the source page, even after the content has moved
     * @param kind the permissions of the replaced PTE
     * @param dirty whether the replaced PTE was dirty
     */
    record Migration(Pfn page, Kind kind, boolean dirty) implements Pte {
        /** The type of a migration entry. */
        public enum Kind {
            /** Read-only; the page may be shared. */
            READ,
            /** Read-only; the page is exclusive. */
            READ_EXCLUSIVE,
            /** Writable if the VMA still allows it; the page is exclusive or shmem. */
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

        /** A copy without the exclusive bit, as after fork. */
        public Migration shared() {
            return new Migration(page, Kind.READ, dirty);
        }
    }
}
