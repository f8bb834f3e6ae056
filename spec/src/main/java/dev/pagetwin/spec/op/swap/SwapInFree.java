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
 * The last two steps of a swap fault that also frees the swap slot ({@code should_try_to_free_swap}), as Linux does
 * when swap is over half full, for mlocked memory, or for a write by the only user. {@link Slot} frees the slot, and
 * then {@link SetPte} maps the page. That is the order of 6.12; 7.3 maps first. Between the two, Linux still has the
 * old swap entry in the page table, but another task may already reuse its slot.
 */
public final class SwapInFree {
    private SwapInFree() {}

    /**
     * A swap fault restores the tags, drops the last swap count, removes the page from the swap cache and frees the
     * slot, all before it sets the PTE. Locks: {@code mmap_lock} (read); folio lock; page table lock. The fault keeps
     * the folio lock and the page table lock until the PTE is set.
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
            Pfn page = call.held();
            if (!Objects.equals(call.slot(), m.slotOf(page))) {
                return NOT_CACHED;
            }
            Folio folio = m.folio(page);
            if (folio.large()) {
                return LARGE;
            }
            if (folio.writeback()) {
                return UNDER_WRITEBACK;
            }
            // The PTE must still be an exclusive swap entry for that slot. Then no other swap entry uses the slot.
            Pte.Swap expected = new Pte.Swap(call.slot(), /* exclusive= */ true);
            return Objects.equals(expected, m.mm(mm).swap(call.va())) ? null : NOT_EXCLUSIVE;
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            Machine out = Mapping.restoreTags(m, page, call.slot());
            Installing installing = new Installing(call.va(), call.slot(), page);
            // Linux leaves the stale swap entry in place, hidden by the page table lock. The model removes it at once,
            // which drops the swap count. So the slot is freed when the page leaves the swap cache.
            out = out.withMm(mm, out.mm(mm).withoutPte(call.va()).withCall(installing));
            return Outcome.ok(Release.deleteFromSwapCache(out, page));
        }
    }

    /** Installs the present PTE ({@code set_pte_at}), which ends the fault. */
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
