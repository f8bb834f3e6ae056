package dev.pagetwin.spec.op.tagstorage;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of a fault under dynamic tag storage. Before a page can have tags, the kernel must reserve its block, which
 * may be lent to ordinary data. Until then a tagged PTE of the page is waiting: it is {@code PROT_NONE}, so an access
 * faults. The fault goes one of three ways:
 *
 * <ul>
 *   <li>Normally {@link Reserve} begins, and one {@link Claim} follows for each block of the folio, once the block's
 *       data has migrated away. {@link Map} then makes the PTE accessible.
 *   <li>If a block's data cannot migrate, {@link Fail} isolates the faulting folio, to migrate that folio instead.
 *   <li>If the page's frame can never have tags, {@link Evacuate} isolates its folio for migration.
 * </ul>
 */
public final class Storage {
    /** How many times a fault tries to reserve a block that is busy ({@code -EBUSY} from {@code cma_alloc_range}). */
    public static final int TRIES = 3;

    private Storage() {}

    /**
     * A fault finds that the page now has tag storage. The PTE gets the VMA's permissions back, but stays read-only if
     * a write must copy the page. If the page has no tags yet, it gets zero tags. Locks: {@code mmap_lock} (read); page
     * table lock.
     */
    @Operation(
            kernel = "arch_do_page_fault_on_access",
            ends = WORK,
            text = "{mm} finds that its page at {va} has tag storage")
    public record Map(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = StorageFaults.requireFaultOnWaitingPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pte.Present target = newPte(m);
            return m.hasStorage(target.page()) ? Mapping.waitsForTags(m, target) : NO_STORAGE;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(Mapping.setPte(m, mm, va, newPte(m)));
        }

        private Pte.Present newPte(Machine m) {
            return Mprotect.withVmaAttributes(
                    m, m.mm(mm).presentAt(va), m.mm(mm).vmas().at(va));
        }
    }

    /**
     * A fault or ptrace starts to reserve the blocks of tag storage that a folio needs. A block that is reserved
     * already stays reserved. The other blocks accept no new data from now on. Locks: {@code mmap_lock} (read), and the
     * mutex of tag storage, until the last block is reserved.
     */
    @Operation(kernel = "reserve_tag_storage", text = "{mm} reserves tag storage for {va}")
    public record Reserve(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pte.Present entry = m.mm(mm).present(va);
            if (entry == null) {
                return NOT_PRESENT;
            }
            if (!entry.tagged()) {
                return NOT_TAGGED;
            }
            if (m.mm(mm).pmdMapped(va)) {
                return PMD_MAPPED;
            }
            if (m.hasStorage(entry.page())) {
                return HAS_STORAGE;
            }
            if (!StorageFaults.folioCanHaveTags(m, entry.page())) {
                return NOT_TAGGABLE;
            }
            if (StorageFaults.isMutexHeld(m)) {
                return STORAGE_LOCKED;
            }
            // The model's migration locks a folio earlier than Linux does, so ignore the lock while it awaits its copy.
            Folio folio = m.folio(entry.page());
            boolean isLockedInLinux = folio.locked() && !folio.awaitsCopy();
            return isLockedInLinux ? FOLIO_LOCKED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            Pfn firstBlock = m.blocks(page).get(0);
            return Outcome.ok(m.withCall(mm, new Reserving(va, page, firstBlock, /* tries= */ 0)));
        }
    }

    /**
     * Reserves the folio's next tag storage block, which must hold no data. After the last block, all pages of the
     * folio have tag storage. If the fault has itself allocated the folio ({@link TaggedAlloc}), the step also maps it.
     */
    @Operation(kernel = "tag_storage_reserve_block", ends = WORK, text = "{mm} reserves a block")
    public record Claim(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = StorageFaults.requireReservationInProgress(m, mm);
            if (rejection != null) {
                return rejection;
            }
            return StorageFaults.nextBlockIsEmpty(m, mm) ? null : BLOCK_IN_USE;
        }

        @Override
        public Outcome step(Machine m) {
            Reserving call = m.call(mm, Reserving.class);
            List<Pfn> blocks = m.blocks(call.page());
            int nextIndex = blocks.indexOf(call.next()) + 1;
            if (nextIndex < blocks.size()) {
                return Outcome.ok(m.withCall(mm, call.at(blocks.get(nextIndex), /* failures= */ 0)));
            }
            return Outcome.ok(finishReservation(m, call));
        }

        private Machine finishReservation(Machine m, Reserving call) {
            Machine out = m.withStorage(call.page()).withCall(mm, null);
            boolean folioIsNew = call.allocating();
            return folioIsNew
                    ? Large.mapZeroed(out, mm, call.va(), call.page())
                    : Release.put(out, call.page()); // the folio is mapped already, so only drop the fault's reference
        }
    }

    /** Why a block cannot be reserved. */
    public enum Why {
        /** A page in it cannot migrate: it is pinned or referenced. */
        BUSY,
        /** A fatal signal came. */
        SIGNAL,
        /** No memory to record the reservation. */
        NOMEM
    }

    /**
     * Reserving the next block fails. If the block is busy, the fault tries again (EAGAIN). After the last try it
     * undoes the reservation, and isolates the faulting folio for migration (EBUSY), unless that folio is pinned
     * (EFAULT) or cannot be isolated now (EAGAIN). A fault that has itself allocated the folio ({@link TaggedAlloc})
     * frees it instead (ENOMEM). A signal (EINTR) or lack of memory (ENOMEM) ends the fault at once.
     */
    @Operation(kernel = "reserve_tag_storage", ends = WORK, text = "{mm} cannot reserve a block: {why}")
    public record Fail(MmId mm, Why why) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = StorageFaults.requireReservationInProgress(m, mm);
            if (rejection != null) {
                return rejection;
            }
            boolean blockIsEmpty = StorageFaults.nextBlockIsEmpty(m, mm);
            return why == Why.BUSY && blockIsEmpty ? CANNOT_FAIL : null; // a block without data cannot be busy
        }

        @Override
        public Outcome step(Machine m) {
            Reserving call = m.call(mm, Reserving.class);
            if (why == Why.BUSY && call.tries() + 1 < TRIES) {
                Reserving again = call.at(call.next(), call.tries() + 1);
                return Outcome.failed(Errno.EAGAIN, m.withCall(mm, again));
            }
            Machine out = Release.put(m.withCall(mm, null), call.page());
            boolean folioIsNew = call.allocating();
            if (why != Why.BUSY || folioIsNew) {
                return Outcome.failed(why == Why.SIGNAL ? Errno.EINTR : Errno.ENOMEM, out);
            }
            return StorageFaults.failAndTryToIsolate(out, call.page());
        }
    }

    /**
     * A fault finds a page that cannot have tags, because its frame is tag storage or outside every region. The fault
     * isolates the folio for migration (EBUSY), unless the folio is pinned (EFAULT) or cannot be isolated now (EAGAIN).
     * Locks: {@code mmap_lock} (read); folio lock.
     */
    @Operation(kernel = "arch_do_page_fault_on_access", text = "{mm} must migrate {va} out of tag storage")
    public record Evacuate(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = StorageFaults.requireFaultOnWaitingPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn page = m.mm(mm).presentAt(va).page();
            return StorageFaults.folioCanHaveTags(m, page) ? TAGGABLE : null;
        }

        @Override
        public Outcome step(Machine m) {
            return StorageFaults.failAndTryToIsolate(m, m.mm(mm).presentAt(va).page());
        }
    }

    /**
     * Takes a short-term pin on a private page ({@code pin_user_pages} without {@code FOLL_LONGTERM}, as direct I/O and
     * vmsplice do). Unlike the long-term pin of the step {@code pin}, this also accepts a page whose frame is tag
     * storage. That block cannot be reserved until the pin is gone.
     *
     * @param write whether the device may write, for which the PTE has to be writable
     */
    @Operation(kernel = "pin_user_pages", by = PROGRAM, text = "{mm} pins its page at {va} for a short time")
    public record Pin(MmId mm, Va va, boolean write) implements Op {
        // Both methods delegate to the long-term pin, whose class has the same name.
        @Override
        public @Nullable Rejection guard(Machine m) {
            return dev.pagetwin.spec.op.fork.Pin.canPin(m, mm, va, write);
        }

        @Override
        public Outcome step(Machine m) {
            return new dev.pagetwin.spec.op.fork.Pin(mm, va, write).step(m);
        }
    }
}
