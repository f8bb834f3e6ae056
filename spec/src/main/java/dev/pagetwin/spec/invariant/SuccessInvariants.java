package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Ends;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.large.Pmd;
import dev.pagetwin.spec.op.large.Split;
import dev.pagetwin.spec.op.large.WritableSwapIn;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.shmem.Pageout;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;

/**
 * Checks that a step which reports success has done its work. The invariants of single states cannot check that: a
 * kernel that did nothing at all would satisfy them.
 */
final class SuccessInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("SuccessHasItsEffect")
            .says(
                    "A fault maps its page for the access, an unmap or a split takes place, and a step that finishes work changes the state.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                if (!step.failed()) {
                    checkFault(step, checks);
                    checkUnmapOrSplit(step, checks);
                    if (mustChangeState(step.op())) {
                        checks.expect(!step.after().equals(step.before()));
                    }
                }
            }));

    private SuccessInvariants() {}

    private static void checkFault(TakenStep step, Checks checks) {
        PageFault fault = PageFault.of(step); // null for swap faults, and for steps that complete no fault
        if (fault != null) {
            checkAccessIsPermitted(step.after(), fault, checks);
        } else if (step.op() instanceof WritableSwapIn) {
            step.forChangedMms((id, old, now) -> checkSwappedInPtes(step.after(), id, old, now, checks));
        }
    }

    /**
     * After a fault, the PTE must permit the access. The exception is a PTE that {@code waits}: it stays
     * {@code PROT_NONE} until a further fault has reserved memory for the page's tags.
     */
    private static void checkAccessIsPermitted(Machine after, PageFault fault, Checks checks) {
        Pte.Mapped entry = after.alive(fault.mm()) ? after.mm(fault.mm()).mapped(fault.va()) : null;
        boolean waits = entry instanceof Pte.Present present && present.waits();
        Prot prot = entry == null ? Prot.NONE : entry.prot();
        checks.expect(waits || (fault.write() ? prot.writable() : prot.readable()), fault.mm(), fault.va());
    }

    /** Each new PTE of a {@link WritableSwapIn} is writable exactly if its page is exclusive and its VMA writable. */
    private static void checkSwappedInPtes(Machine after, MmId id, Mm old, Mm now, Checks checks) {
        now.ptes().forEach((va, pte) -> {
            if (pte instanceof Pte.Present entry && !entry.waits() && old.present(va) == null) {
                boolean mayWrite = after.page(entry.page()).exclusive()
                        && now.vmas().has(va)
                        && now.vmas().at(va).prot().writable();
                checks.expect(entry.prot().writable() == mayWrite, id, va);
            }
        });
    }

    private static boolean mustChangeState(Op op) {
        return Ops.kindOf(op).ends() != Ends.NOTHING
                || op instanceof Batch.Fork
                || op instanceof Batch.Zap
                || op instanceof Batch.Move
                || op instanceof Batch.Protect;
    }

    /** After an unmap the PTE is not present, and after a split the folios have the requested sizes. */
    private static void checkUnmapOrSplit(TakenStep step, Checks checks) {
        switch (step.op()) {
            case Reclaim.Unmap unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case Pageout.Unmap unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case Migrate.Unmap unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case Pmd.Unmap unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case LazyFree.Discard unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case Batch.Discard unmap ->
                checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
            case Split split -> checkSplit(step, split, checks);
            default -> {}
        }
    }

    /**
     * Checks the sizes of the folios after a split. {@code split.into()} is the target order. An even split gives that
     * order to all new folios. An uneven split halves the folio, then halves the half that contains
     * {@code split.page()}, and so on down to the target order. Each time, the other half (the buddy) stays whole.
     * Only a buddy of two pages is split as well, since Linux has no anonymous folios of order 1.
     *
     * <p>For example, an uneven split of 8 pages at page 0 into order 0 gives folios of 1, 1, 1, 1 and 4 pages.
     */
    private static void checkSplit(TakenStep step, Split split, Checks checks) {
        int targetPages = 1 << split.into();
        checks.expect(step.after().pagesOf(split.page()).size() == targetPages, split.page());
        for (int half = step.before().pagesOf(split.page()).size() / 2; half >= targetPages; half /= 2) {
            // half is the buddy's size in pages, a power of two. XOR with it gives a page of the buddy.
            Pfn buddy = Pfn.of(split.page().index() ^ half);
            int expected = split.uneven() && half > 2 ? half : targetPages;
            checks.expect(step.after().pagesOf(buddy).size() == expected, buddy);
        }
    }
}
