package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.ifPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import java.util.function.Function;

/** Builds the {@link Plan}s of the calls on a litmus test's one shmem file. */
final class FilePlans {
    private FilePlans() {}

    private static Plan forEachOffset(Call call, int len, Function<Offset, Plan> plan) {
        return forEach(
                m -> m.bounds().offsetIds().stream()
                        .skip(call.get(Arg.OFF))
                        .limit(len)
                        .toList(),
                plan);
    }

    /** With the argument {@code granule}, the hole would start within a page. */
    static Plan punch(Call call, int len) {
        return call.has(Arg.GRANULE)
                ? unsupported("holes in part of a page")
                : forEachOffset(call, len, offset -> runOp(new Punch(offset)));
    }

    /** {@code MADV_REMOVE}: punches out the file's pages that a range maps. */
    static Plan remove(PageRange range) {
        return range.forEachPage(va -> withState(m -> {
            Offset offset = m.offset(range.mm(), va);
            return offset == null ? DO_NOTHING : runOp(new Punch(offset));
        }));
    }

    /** Makes each page resident: swaps it in, or allocates it if it is a hole. */
    static Plan fallocate(Call call) {
        return forEachOffset(call, call.len(), offset -> {
            Plan allocate = Allocation.withFreePage(page -> new Shmem.Add(offset, page), endCallWith("ENOMEM"));
            // Linux leaves the new page dirty, but the model adds a clean page.
            Plan fillHole = sequence(allocate, recordModelLimit(PlanLimit.FALLOCATED_PAGE));
            return sequence(swapIn(offset), ifPossible(fillHole));
        });
    }

    /** read(2) of one page. A hole reads as 0. */
    static Plan read(Call call) {
        return forEachOffset(
                call,
                /* len= */ 1,
                offset -> sequence(swapIn(offset), report(Remark.Kind.SIGNAL, "none"), reportData(offset)));
    }

    private static Plan reportData(Offset offset) {
        return withState(m -> {
            Pfn page = m.file().resident(offset);
            return report(Remark.Kind.DATA, page == null ? 0 : m.page(page).data());
        });
    }

    /** The model swaps shmem in only in a fault, so this borrows one from any readable VMA, and sets no PTE. */
    private static Plan swapIn(Offset offset) {
        return repeatWhile(m -> m.file().swapped(offset) != null, withState(m -> faultThroughAnyVma(m, offset)));
    }

    private static Plan faultThroughAnyVma(Machine m, Offset offset) {
        for (MmId mm : m.mms().keys()) {
            Va va = m.mm(mm)
                    .vmas()
                    .first(vma ->
                            Objects.equals(offset, vma.offset()) && vma.prot().readable());
            if (va != null) {
                Plan afterFailedAllocation = DO_NOTHING; // the loop in swapIn() tries again
                return new SwapInPlans(mm, va, /* write= */ false, FolioSizes.SMALL, afterFailedAllocation)
                        .shmemFault();
            }
        }
        return unsupported("swap-in of a shmem page that no VMA maps");
    }
}
