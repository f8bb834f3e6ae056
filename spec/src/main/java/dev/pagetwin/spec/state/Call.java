package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.ZapReason;
import java.util.Objects;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A system call or page fault that takes several steps of the model, and is suspended between two of them. Each record
 * holds what the next step needs. The model allows an address space at most one call. So two processes can race, but
 * two faults of one process cannot.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public sealed interface Call
        // The checker lists the kinds of call in this order. Without the clause, javac would choose the order.
        permits Call.SwappingIn,
                Call.Reserving,
                Call.Protecting,
                Call.Moving,
                Call.Forking,
                Call.Zapping,
                Call.Collapsing,
                Call.Copying,
                Call.Poking,
                Call.Installing {
    /** Whether {@code mmap_lock} is held for writing, so that swapoff cannot walk the address space. */
    default boolean writeLocked() {
        return false;
    }

    /** Whether the call holds this PTE's page table lock, which blocks changes and accesses. */
    default boolean ptesLocked(Va page) {
        return false;
    }

    /** How many references on the page the call holds. */
    default int references(Pfn page) {
        return 0;
    }

    /** munmap, shrinking mremap, MADV_DONTNEED or exit. Clears all PTEs from {@code first} to {@code last}. */
    record Zapping(Va first, Va last, ZapReason reason) implements Call {
        @Override
        public boolean writeLocked() {
            return reason != ZapReason.DONTNEED; // MADV_DONTNEED takes mmap_lock only for reading
        }
    }

    /** A fork. The populated PTEs from {@code next} on are still to be copied to the child. */
    record Forking(MmId child, Va next) implements Call {
        @Override
        public boolean writeLocked() {
            return true;
        }
    }

    /**
     * An mprotect. The PTEs from {@code next} to {@code last}, except swap entries, are still to be changed.
     *
     * @param clearing whether the tags of the page at {@code next} are being cleared, under {@code PG_mte_lock} and the
     *     page table lock
     * @param sawUntagged whether the call has found the page at {@code next} untagged. It holds the page table lock,
     *     but has not taken {@code PG_mte_lock} yet
     */
    record Protecting(Va next, Va last, boolean clearing, boolean sawUntagged) implements Call {
        /** The usual case, in which {@code sawUntagged} is false. */
        public Protecting(Va next, Va last, boolean clearing) {
            this(next, last, clearing, /* sawUntagged= */ false);
        }

        @Override
        public boolean writeLocked() {
            return true;
        }

        @Override
        public boolean ptesLocked(Va page) {
            return (clearing || sawUntagged) && next.equals(page);
        }
    }

    /**
     * A moving mremap. While {@code next} is null, the destination and any truncated tail are being unmapped; then the
     * PTEs from {@code next} on remain to be moved.
     *
     * @param from the old address
     * @param len the old length in pages
     * @param to the new address
     * @param size the new length in pages
     * @param next the next PTE to move, or null
     * @param back whether a failed call is rolling back, with source and destination exchanged
     */
    record Moving(
            Va from, int len, Va to, int size, @Nullable Va next, boolean back) implements Call {
        /** A call that has not moved anything yet. */
        public Moving(Va from, int len, Va to, int size) {
            this(from, len, to, size, /* next= */ null, /* back= */ false);
        }

        /** This move, with another PTE as the next to move. */
        public Moving at(Va nextPte) {
            return new Moving(from, len, to, size, nextPte, back);
        }

        /** The rollback of this move. */
        public Moving reversed() {
            return new Moving(to, size, from, len, /* next= */ null, /* back= */ true);
        }

        /** Whether the move must first unmap this page: it is in the destination, or in a tail that is cut off. */
        public boolean clears(Va page) {
            int index = page.index();
            boolean isInTruncatedTail = index >= from.index() + size && index < from.index() + len;
            return isInTruncatedTail || page.isIn(to, size);
        }

        /** The last page whose PTE moves. */
        public Va lastMoved() {
            return from.plus(Math.min(len, size) - 1);
        }

        /** The new address of this page. */
        public Va target(Va page) {
            return to.plus(page.index() - from.index());
        }

        @Override
        public boolean writeLocked() {
            return true;
        }
    }

    /**
     * A copy-on-write fault that has copied {@code from} to {@code to}, but not mapped the copy yet. It holds a
     * reference on both pages.
     *
     * @param unshare whether this is an unshare fault ({@code FAULT_FLAG_UNSHARE}) instead of a write fault
     */
    record Copying(Va va, Pfn from, Pfn to, boolean unshare) implements Call {

        @Override
        public int references(Pfn page) {
            return (from.equals(page) ? 1 : 0) + (to.equals(page) ? 1 : 0);
        }
    }

    /** A ptrace call that has written a tag, and has yet to mark the page dirty. It holds a reference on the page. */
    record Poking(Pfn page) implements Call {

        @Override
        public int references(Pfn frame) {
            return page.equals(frame) ? 1 : 0;
        }
    }

    /**
     * A fault that reserves tag storage, the memory for the tags of the folio of {@code page}. That memory may be lent
     * to other data, so the fault takes it back one block at a time. The fault holds a reference on the page.
     *
     * @param next the first frame of the tag storage block to reserve next; earlier blocks need no more work
     * @param tries how often reserving that block has failed because its data could not be migrated
     * @param allocating whether the folio is new, and is mapped at va only once it has tag storage
     */
    record Reserving(Va va, Pfn page, Pfn next, int tries, boolean allocating) implements Call {
        /** A reservation for a mapped folio. */
        public Reserving(Va va, Pfn page, Pfn next, int tries) {
            this(va, page, next, tries, /* allocating= */ false);
        }

        /** This reservation, now at the given block and with the given number of failed tries. */
        public Reserving at(Pfn block, int failures) {
            return new Reserving(va, page, block, failures, allocating);
        }

        @Override
        public int references(Pfn frame) {
            return page.equals(frame) ? 1 : 0;
        }
    }

    /**
     * A fault on a swap entry.
     *
     * @param page the page found or read, with a reference, or null while there is none yet
     * @param bypass whether the read bypasses the swap cache. Other faults on the slot must then wait
     */
    record SwappingIn(Va va, SlotId slot, @Nullable Pfn page, boolean bypass) implements Call {
        /**
         * The page of a fault that is known to have one.
         *
         * @throws IllegalStateException if the fault has not found or read a page yet
         */
        public Pfn held() {
            if (page == null) {
                throw new IllegalStateException("the fault holds no page");
            }
            return page;
        }

        @Override
        public int references(Pfn frame) {
            return Objects.equals(frame, page) ? 1 : 0;
        }
    }

    /**
     * A swap fault that has freed the slot but not yet installed the PTE. The stale swap entry is still in the page
     * table, and its slot may be reused. The page table lock hides the entry, so the model treats the PTE as empty.
     *
     * @param page the page that is about to be mapped, with a reference
     */
    record Installing(Va va, SlotId slot, Pfn page) implements Call {

        @Override
        public boolean ptesLocked(Va at) {
            return va.equals(at);
        }

        @Override
        public int references(Pfn frame) {
            return page.equals(frame) ? 1 : 0;
        }
    }

    /**
     * A khugepaged collapse in progress.
     *
     * @param va the first page of the range, which is inaccessible meanwhile
     * @param order the range has 2^order pages
     * @param to the new folio's first page, with a reference
     * @param copied whether the content has been copied
     */
    record Collapsing(Va va, int order, Pfn to, boolean copied) implements Call {
        @Override
        public boolean writeLocked() {
            return true;
        }

        @Override
        public boolean ptesLocked(Va page) {
            return page.index() >= va.index() && page.index() < va.index() + (1 << order);
        }

        @Override
        public int references(Pfn page) {
            return to.equals(page) ? 1 : 0;
        }
    }
}
