package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.NO_SUCH_MM;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.SwapInFree;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ends a swap fault as Linux 6.12 and 7.3 do: an exclusive page in a writable VMA gets a clean, writable PTE, even on a
 * read. It may stay in the swap cache, so a store can outdate its saved tags without a fault. In all else this is
 * {@code swap-in.map}, {@code large-swap-in.map} or {@code swap-in-free.set-pte}, with the same locks.
 *
 * @param large whether the fault tries to map a whole large folio
 */
@Operation(kernel = "do_swap_page", ends = CALL, text = "{mm} maps the swapped-in page, writable if exclusive")
public record WritableSwapIn(MmId mm, boolean large) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return m.alive(mm) ? readOnly(m).guard(m) : NO_SUCH_MM;
    }

    /** The step that would end the fault with read-only PTEs. */
    private Op readOnly(Machine m) {
        if (large) {
            return new LargeSwapIn.Map(mm);
        }
        return m.mm(mm).call() instanceof Call.Installing ? new SwapInFree.SetPte(mm) : new SwapIn.Map(mm);
    }

    @Override
    public Outcome step(Machine m) {
        Outcome mapped = readOnly(m).step(m);
        Machine out = mapped.machine();
        for (Va va : m.bounds().vaIds()) {
            Pte.Present installed = m.mm(mm).present(va) == null ? out.mm(mm).present(va) : null;
            if (installed != null
                    && !installed.waits()
                    && out.page(installed.page()).exclusive()) {
                out = out.withPte(
                        mm, va, installed.withProt(m.mm(mm).vmas().at(va).prot()));
            }
        }
        return new Outcome(mapped.result(), out);
    }
}
