package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of a fault on a swap entry ({@code do_swap_page}): look the page up, read it if need be, and map it. Other
 * tasks may run between these steps.
 */
public final class SwapIn {
    private SwapIn() {}

    /**
     * A swap fault looks up the swap cache and takes a reference on the page, if any. Locks: {@code mmap_lock} (read),
     * until the fault ends.
     */
    @Operation(kernel = "do_swap_page", text = "{mm} takes a swap fault at {va}")
    public record Lookup(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            if (!m.mm(mm).vmas().at(va).prot().readable()) {
                return NOT_PERMITTED;
            }
            return m.mm(mm).swap(va) == null ? NOT_SWAPPED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Swap entry = Guards.guaranteed(m.mm(mm).swap(va));
            SlotId slot = entry.slot();
            return Outcome.ok(m.withCall(mm, new SwappingIn(va, slot, m.cachedAt(slot), /* bypass= */ false)));
        }
    }

    /**
     * A swap fault reads the page's data from the device into the swap cache; the tags are not restored yet. The fault
     * may bypass the swap cache if the device is synchronous, the swap count is 1, and the memory is private.
     *
     * @param page the frame to read into, or null if none can be allocated
     * @param bypass whether the swap cache is skipped. No other task may then read or free the slot until the fault
     *     ends
     */
    @Operation(kernel = "swap_read_folio", ends = CALL, text = "{page} is read for {mm}")
    public record Read(MmId mm, @Nullable Pfn page, boolean bypass) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireFaultWithoutPage(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            Rejection unreadable = SlotReads.canReadSlot(m, call.slot());
            if (unreadable != null) {
                return unreadable;
            }
            Vma vma = m.mm(mm).vmas().at(call.va());
            if (bypass && (!SlotReads.bypassesSwapCache(m, call.slot()) || vma.shared())) {
                return NO_BYPASS;
            }
            return Guards.canAllocate(m, page, vma.mte());
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            if (page == null) {
                return Outcome.failed(Errno.ENOMEM, m.withCall(mm, null));
            }
            boolean tagged = m.mm(mm).vmas().at(call.va()).mte();
            Machine out = SlotReads.readIntoNewFolio(m, call.slot(), page, /* order= */ 0, tagged, bypass);
            return Outcome.ok(out.withCall(mm, new SwappingIn(call.va(), call.slot(), page, bypass)));
        }
    }

    /**
     * A swap fault restores the tags, installs the PTE and drops the swap count. It fails with EAGAIN if another task
     * has changed the page or the PTE. The page becomes exclusive if the swap entry was exclusive, or if the read
     * bypassed the swap cache. Writeback does not affect that, because {@code SWP_STABLE_WRITES} is not modelled.
     * Locks: {@code mmap_lock} (read); folio lock; page table lock.
     */
    @Operation(kernel = "do_swap_page", ends = CALL, text = "{mm} maps the swapped-in page")
    public record Map(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canMap(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            // A large folio that bypassed the swap cache must be mapped whole, by LargeSwapIn.Map.
            if (call.bypass() && m.folio(page).large()) {
                return LARGE;
            }
            Pte.Present newPte = Mapping.swapInPte(m.mm(mm).vmas().at(call.va()), page);
            return Mapping.waitsForTags(m, newPte);
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            // After a bypass the page is in no swap cache, so no other task can have changed it.
            boolean pageUnchanged = call.bypass() || Objects.equals(call.slot(), m.slotOf(page));
            Pte.Swap entry = m.mm(mm).swap(call.va());
            Machine out = m.withCall(mm, null);
            if (!pageUnchanged || entry == null || !entry.slot().equals(call.slot())) {
                return Outcome.failed(Errno.EAGAIN, backOut(out, call)); // another task was faster
            }
            boolean exclusive = entry.exclusive() || call.bypass();
            return Outcome.ok(Mapping.restoreAndMap(out, mm, call.va(), page, call.slot(), exclusive));
        }

        private static Machine backOut(Machine m, SwappingIn call) {
            Machine out = Release.put(m, call.held());
            return call.bypass() ? Release.swapFree(out, call.slot()) : out; // frees the slot only if it is unused
        }
    }

    /** Retries the fault, because another task has read the slot, is reading it, or has freed it. */
    @Operation(kernel = "do_swap_page", ends = WORK, text = "{mm} retries the fault")
    public record Retry(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireFaultWithoutPage(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            boolean isReadable = SlotReads.canReadSlot(m, call.slot()) == null;
            return isReadable ? SLOT_READABLE : null;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withCall(mm, null));
        }
    }

    private static @Nullable Rejection requireSwapFault(Machine m, MmId mm) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).call() instanceof SwappingIn ? null : NO_SUCH_CALL;
    }

    public static @Nullable Rejection requireFaultWithoutPage(Machine m, MmId mm) {
        Rejection rejection = requireSwapFault(m, mm);
        if (rejection != null) {
            return rejection;
        }
        boolean hasPage = m.call(mm, SwappingIn.class).page() != null;
        return hasPage ? CACHED : null; // CACHED also stands for a page that bypassed the swap cache
    }

    public static @Nullable Rejection canMap(Machine m, MmId mm) {
        Rejection rejection = requireSwapFault(m, mm);
        if (rejection != null) {
            return rejection;
        }
        SwappingIn call = m.call(mm, SwappingIn.class);
        // A fault on shmem ends with Shmem.SwapIn instead.
        if (m.mm(mm).vmas().at(call.va()).shared()) {
            return NO_SUCH_CALL;
        }
        Pfn page = call.page();
        if (page == null) {
            return NOT_CACHED;
        }
        return m.folio(page).locked() ? FOLIO_LOCKED : null;
    }
}
