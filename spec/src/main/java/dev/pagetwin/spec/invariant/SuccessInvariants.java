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
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;

/**
 * Checks that a step which reports success has done its work. Without this, a kernel that did nothing would satisfy
 * every invariant of states.
 */
final class SuccessInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("SuccessHasItsEffect")
            .says(
                    "A fault maps its page for the access, an unmap or a split takes place, and a step that finishes work changes the state.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps((step, checks) -> {
                if (!step.failed()) {
                    checkFault(step, checks);
                    checkReclaim(step, checks);
                    if (mustChangeState(step.op())) {
                        checks.expect(!step.after().equals(step.before()));
                    }
                }
            }));

    private SuccessInvariants() {}

    /**
     * After a page fault, the PTE must permit the access. The exception is a PTE that waits for tag storage, which
     * takes a further fault. After {@link WritableSwapIn}, a new PTE must be writable exactly if its page is exclusive
     * and its VMA is writable.
     */
    private static void checkFault(TakenStep step, Checks checks) {
        PageFault fault = PageFault.of(step);
        if (fault != null) {
            Machine m = step.after();
            Pte.Mapped entry = m.alive(fault.mm()) ? m.mm(fault.mm()).mapped(fault.va()) : null;
            boolean waits = entry instanceof Pte.Present present && present.waits();
            Prot prot = entry == null ? Prot.NONE : entry.prot();
            checks.expect(waits || (fault.write() ? prot.writable() : prot.readable()), fault.mm(), fault.va());
        } else if (step.op() instanceof WritableSwapIn) {
            step.forChangedMms((id, old, now) -> now.ptes().forEach((va, pte) -> {
                if (pte instanceof Pte.Present entry && !entry.waits() && old.present(va) == null) {
                    boolean mayWrite = step.after().page(entry.page()).exclusive()
                            && now.vmas().has(va)
                            && now.vmas().at(va).prot().writable();
                    checks.expect(entry.prot().writable() == mayWrite, id, va);
                }
            }));
        }
    }

    /** Whether the operation finishes some work, or advances its call by a batch of PTEs. */
    private static boolean mustChangeState(Op op) {
        // ends() names the work in progress, if any, that this kind of operation completes.
        return Ops.kindOf(op).ends() != Ends.NOTHING
                || op instanceof Batch.Fork
                || op instanceof Batch.Zap
                || op instanceof Batch.Move
                || op instanceof Batch.Protect;
    }

    /** After an unmap the PTE is not present, and after a split the folios have the requested sizes. */
    private static void checkReclaim(TakenStep step, Checks checks) {
        Op op = step.op();
        if (op instanceof Reclaim.Unmap unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Pageout.Unmap unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Migrate.Unmap unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Pmd.Unmap unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof LazyFree.Discard unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Batch.Discard unmap) {
            checks.expect(step.presentAfter(unmap.mm(), unmap.va()) == null, unmap.mm(), unmap.va());
        } else if (op instanceof Split split) {
            checkSplit(step, split, checks);
        }
    }

    /**
     * Checks the sizes of the folios after a split. An even split gives all of them the order {@code into}. An uneven
     * split halves the folio, then halves the half that contains the page, and so on. The other half (the buddy) stays
     * whole each time. A buddy of two pages is split too, since there are no folios of order 1.
     *
     * <p>For example, an uneven split of 8 pages at page 0 into order 0 gives folios of 1, 1, 1, 1 and 4 pages.
     */
    private static void checkSplit(TakenStep step, Split split, Checks checks) {
        int targetPages = 1 << split.into();
        checks.expect(step.after().pagesOf(split.page()).size() == targetPages, split.page());
        for (int half = step.before().pagesOf(split.page()).size() / 2; half >= targetPages; half /= 2) {
            // Flipping this bit of the frame number gives a page in the other half.
            Pfn buddy = Pfn.of(split.page().index() ^ half);
            int expected = split.uneven() && half > 2 ? half : targetPages;
            checks.expect(step.after().pagesOf(buddy).size() == expected, buddy);
        }
    }
}
