package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * fork copies data and tags of a possibly pinned page for the child. The parent's PTE is unchanged, so COW cannot
 * separate it from the device. On ENOMEM the child is torn down. Locks: both page table locks; the frame was allocated
 * without them.
 *
 * @param mm the parent
 * @param page the frame to copy to, or null if none can be allocated
 */
@Operation(
        kernel = "copy_present_page",
        ends = WORK,
        text = "the pinned page of {mm} is copied to {page} for the child")
public record ForkCopy(MmId mm, @Nullable Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        if (!(m.mm(mm).call() instanceof Forking call)) {
            return NO_SUCH_CALL;
        }
        Pte.Present entry = m.mm(mm).present(call.next());
        // Only a page that is exclusive and pinned is copied. fork shares all other pages.
        if (entry == null || !Mapping.isExclusiveAndPinned(m, entry.page())) {
            return NOT_PINNED;
        }
        if (m.mm(mm).pmdMapped(call.next())) {
            return PMD_MAPPED;
        }
        return Guards.canAllocate(m, page, m.mm(mm).vmas().at(call.next()).mte());
    }

    @Override
    public Outcome step(Machine m) {
        if (page == null) {
            return Fork.abort(m, mm);
        }
        Forking call = m.call(mm, Forking.class);
        Va va = call.next();
        Page source = m.page(m.mm(mm).presentAt(va).page());
        Page copy = source.tagged() ? source : source.withoutTags(TagState.UNTAGGED);
        Vma vma = m.mm(call.child()).vmas().at(va);
        Machine out = TagStorageUse.allocateFolio(m, page, Folio.NEW, vma.mte()).withPage(page, copy);
        Pte.Present childPte = new Pte.Present(page, vma.prot(), vma.mte(), /* dirty= */ true);
        out = Mapping.mapNewPage(out, call.child(), va, childPte);
        out = Fork.copyExpectedContent(out, mm, call.child(), va);
        return Outcome.ok(Fork.proceedPastPte(out, mm, call));
    }
}
