package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.swap.SlotReads;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps that swap in a large folio ({@code do_swap_page}): {@link Read} and then {@link Map}. An earlier step has
 * begun the fault.
 *
 * <p>The faulting page may be anywhere in the folio. Frames, slots and addresses are all consecutive: if the fault at
 * address 6 has slot 10 and frame 2, then address 7 has slot 11 and frame 3.
 *
 * <p>A read may bypass the swap cache. No other task can then read or free the slots until the fault ends.
 */
public final class LargeSwapIn {
    private LargeSwapIn() {}

    /**
     * The aligned range of slots around the fault's is read into a new folio: in the swap cache
     * ({@code swap_cache_alloc_folio}), or, until Linux 6.18, bypassing it. On failure the kernel falls back to smaller
     * orders, and finally to {@code swap-in.read}. Locks: the lock of the slots' cluster.
     *
     * @param page the first frame to read into
     * @param bypass whether the swap cache is skipped. This needs a synchronous device, and a swap count of 1 for the
     *     faulting slot. The other slots may have higher swap counts
     */
    @Operation(kernel = "alloc_swap_folio", text = "large folio {page} is read for {mm}")
    public record Read(MmId mm, Pfn page, int order, boolean bypass) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = SwapIn.requireFaultWithoutPage(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            rejection = requireAlignedPrivateRange(m, call);
            if (rejection == null) {
                rejection = canReadSlots(m, call);
            }
            if (rejection != null) {
                return rejection;
            }
            if (bypass && !SlotReads.bypassesSwapCache(m, call.slot())) {
                return NO_BYPASS;
            }
            boolean tagged = m.mm(mm).vmas().at(call.va()).mte();
            return Folios.canAllocate(m, page, order, tagged);
        }

        private @Nullable Rejection canReadSlots(Machine m, SwappingIn call) {
            SlotId first = firstSlot(call);
            for (int i = 0; i < 1 << order; i++) {
                // The model has no large shmem folios, so shmem must never find a large folio in the swap cache. A read
                // that bypasses the swap cache is harmless.
                boolean belongsToShmem = m.file().users(first.plus(i)) > 0;
                if (belongsToShmem && !bypass) {
                    return FILE_BACKED;
                }
                Rejection rejection = SlotReads.canReadSlot(m, first.plus(i));
                if (rejection != null) {
                    return rejection;
                }
            }
            return null;
        }

        private SlotId firstSlot(SwappingIn call) {
            return call.slot().plus(-indexInFolio(call));
        }

        /** The position of the faulting page in the folio. The folio's first slot is a multiple of the folio's size. */
        private int indexInFolio(SwappingIn call) {
            return call.slot().index() % (1 << order);
        }

        private @Nullable Rejection requireAlignedPrivateRange(Machine m, SwappingIn call) {
            Vma vma = m.mm(mm).vmas().at(call.va());
            if (vma.shared()) {
                return FILE_BACKED;
            }
            int first = call.va().index() - indexInFolio(call);
            if (first < 0 || !Bounds.aligned(first, order, m.bounds().vas())) {
                return NOT_ALIGNED;
            }
            for (int i = 0; i < 1 << order; i++) {
                if (!Objects.equals(vma, m.mm(mm).vmas().get(Va.of(first + i)))) {
                    return SPANS_VMAS;
                }
            }
            return null;
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            int faultIndex = indexInFolio(call);
            boolean mte = m.mm(mm).vmas().at(call.va()).mte();
            Machine read = SlotReads.readIntoNewFolio(m, firstSlot(call), page, order, mte, bypass);
            return Outcome.ok(read.withCall(mm, new SwappingIn(call.va(), call.slot(), page.plus(faultIndex), bypass)));
        }
    }

    /**
     * Maps the whole folio if the swap entries of one VMA still match its slots in order, restoring each page's tags
     * and dropping each swap count. Otherwise drops the folio and fails with EAGAIN if it bypassed the swap cache, or
     * if it is unused and the faulting page and its swap entry still have their slot. In all other cases acts like
     * {@code swap-in.map}. Locks: {@code mmap_lock} (read); folio lock; page table lock.
     */
    @Operation(kernel = "do_swap_page", ends = CALL, text = "{mm} maps the swapped-in folio")
    public record Map(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = SwapIn.canMap(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            if (!m.folio(call.held()).large()) {
                return NOT_LARGE;
            }
            Vma vma = m.mm(mm).vmas().at(call.va());
            // The fault must wait while another task initialises the tags of any page of the folio.
            boolean waits = m.pagesOf(call.held()).stream()
                    .anyMatch(subpage -> Mapping.waitsForTags(m, Mapping.swapInPte(vma, subpage)) != null);
            return waits ? TAGS_LOCKED : null;
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            if (swapEntriesMatch(m, call)) {
                return Outcome.ok(mapWholeFolio(m, call));
            }
            if (call.bypass()) {
                // The folio is not in the swap cache, so no later fault could find it.
                return Outcome.failed(Errno.EAGAIN, freeFolioAndUnusedSlots(m, call));
            }
            Folio folio = m.folio(page);
            boolean inUse = Folios.mappingReferences(m, page) > 0 || folio.dirty() || folio.writeback();
            Pte.Swap entry = m.mm(mm).swap(call.va());
            boolean entryStillHasSlot = entry != null && entry.slot().equals(call.slot());
            if (inUse || !entryStillHasSlot || !pageStillHasSlot(m, call)) {
                // The step for a single page maps the faulting page, or fails with EAGAIN if its entry has changed.
                return new SwapIn.Map(mm).step(m);
            }
            // Nobody uses the folio. Drop it from the swap cache, so that the retry can read a smaller one.
            return Outcome.failed(Errno.EAGAIN, Folios.removeFromSwapCacheAndPut(m.withCall(mm, null), page));
        }

        /**
         * Whether each page of the folio still has the swap entry for its own slot, at its own address in the faulting
         * VMA. The entries must also agree in their exclusive bit.
         */
        private boolean swapEntriesMatch(Machine m, SwappingIn call) {
            Pte.Swap entry = m.mm(mm).swap(call.va());
            Vma vma = m.mm(mm).vmas().at(call.va());
            if (entry == null || (!call.bypass() && !pageStillHasSlot(m, call))) {
                return false;
            }
            for (Pfn subpage : m.pagesOf(call.held())) {
                int distance = distanceFromFault(call, subpage);
                Pte.Swap expected = new Pte.Swap(call.slot().plus(distance), entry.exclusive());
                if (!hasEntryInVma(m, call.va().index() + distance, expected, vma)) {
                    return false;
                }
            }
            return true;
        }

        private boolean hasEntryInVma(Machine m, int address, Pte.Swap entry, Vma vma) {
            boolean addressExists = address >= 0 && address < m.bounds().vas();
            return addressExists
                    && Objects.equals(entry, m.mm(mm).swap(Va.of(address)))
                    && Objects.equals(vma, m.mm(mm).vmas().get(Va.of(address)));
        }

        private static boolean pageStillHasSlot(Machine m, SwappingIn call) {
            return Objects.equals(call.slot(), m.slotOf(call.held()));
        }

        /** In pages. Negative for a page that comes before the faulting one. */
        private static int distanceFromFault(SwappingIn call, Pfn subpage) {
            return subpage.index() - call.held().index();
        }

        private Machine freeFolioAndUnusedSlots(Machine m, SwappingIn call) {
            Machine out = Release.put(m.withCall(mm, null), call.held());
            for (Pfn subpage : m.pagesOf(call.held())) {
                out = Release.swapFree(out, call.slot().plus(distanceFromFault(call, subpage)));
            }
            return out;
        }

        private Machine mapWholeFolio(Machine m, SwappingIn call) {
            Machine out = m.withCall(mm, null);
            for (Pfn subpage : m.pagesOf(call.held())) {
                int distance = distanceFromFault(call, subpage);
                Va va = call.va().plus(distance);
                Pte.Swap entry = m.mm(mm).swap(va);
                boolean exclusive = call.bypass() || (entry != null && entry.exclusive());
                out = Mapping.restoreAndMap(out, mm, va, subpage, call.slot().plus(distance), exclusive);
            }
            return out;
        }
    }
}
