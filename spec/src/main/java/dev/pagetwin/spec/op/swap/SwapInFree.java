package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.Installing;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The end of {@code do_swap_page} when it also frees the slot ({@code should_try_to_free_swap}), as when swap is nearly
 * full. The slot is freed before the PTE is set, and the locks held do not prevent its reuse.
 */
public final class SwapInFree {
    private SwapInFree() {}

    /**
     * A swap fault restores the tags, drops the last swap count, removes the page from the swap cache and frees the
     * slot, all before it sets the PTE. Locks: {@code mmap_lock} (read); folio lock; page table lock; the latter two
     * until the PTE is set.
     */
    @Operation(kernel = "do_swap_page", text = "{mm} restores tags and frees the slot")
    public record Slot(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = SwapIn.canMap(m, mm);
            if (rejection != null) {
                return rejection;
            }
            SwappingIn call = m.call(mm, SwappingIn.class);
            if (!Objects.equals(call.slot(), m.slotOf(call.held()))) {
                return NOT_CACHED;
            }
            Folio folio = m.folio(call.held());
            if (folio.large()) {
                return LARGE;
            }
            if (folio.writeback()) {
                return UNDER_WRITEBACK;
            }
            Pte.Swap expected = new Pte.Swap(call.slot(), /* exclusive= */ true);
            return Objects.equals(expected, m.mm(mm).swap(call.va())) ? null : NOT_EXCLUSIVE;
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            Machine out = Mapping.restoreTags(m, page, call.slot());
            Installing next = new Installing(call.va(), call.slot(), page);
            return Outcome.ok(Release.deleteFromSwapCache(
                    out.withMm(mm, out.mm(mm).withoutPte(call.va()).withCall(next)), page));
        }
    }

    /** Replaces the swap entry with a present PTE ({@code set_pte_at}), which ends the fault. */
    @Operation(kernel = "do_swap_page", ends = CALL, text = "{mm} installs the PTE")
    public record SetPte(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            return m.mm(mm).call() instanceof Installing ? null : NO_SUCH_CALL;
        }

        @Override
        public Outcome step(Machine m) {
            Installing call = m.call(mm, Installing.class);
            Va va = call.va();
            Pte.Present entry = Mapping.swapInPte(m.mm(mm).vmas().at(va), call.page());
            return Outcome.ok(Mapping.mapNewPage(m.withCall(mm, null), mm, va, entry));
        }
    }
}
