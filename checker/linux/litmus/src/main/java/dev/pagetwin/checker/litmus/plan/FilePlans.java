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

/**
 * Builds the {@link Plan}s of the calls that a litmus test makes on its one shmem file. A plan says which operations of
 * the specification (the model) a call runs, and which values it reports.
 *
 * <p>{@code sequence}, {@code runOp} and the other combinators come from {@link Plans}. {@code m} is always the state
 * of the model.
 */
final class FilePlans {
    private FilePlans() {}

    /**
     * Runs a plan for each of {@code len} pages of the file, from the call's offset on. Stops at the end of the file.
     */
    private static Plan forEachOffset(Call call, int len, Function<Offset, Plan> plan) {
        return forEach(
                m -> m.bounds().offsetIds().stream()
                        .skip(call.get(Arg.OFF))
                        .limit(len)
                        .toList(),
                plan);
    }

    /** Punches a hole of {@code len} pages. With the argument {@code granule}, the hole would start within a page. */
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
            // Linux leaves the new page dirty, but the model adds a clean page. Record that known difference.
            Plan fillHole = sequence(allocate, recordModelLimit(PlanLimit.FALLOCATED_PAGE));
            // fillHole can run only if the page is still not resident after the swap-in.
            return sequence(swapIn(offset), ifPossible(fillHole));
        });
    }

    /** read(2) of one page. Reports that the read has succeeded without a signal, and the data. A hole reads as 0. */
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

    /**
     * Brings a page of the file back from swap, and sets no PTE. The model can swap a shmem page in only as part of a
     * page fault. So this borrows the swap-in of a read fault, in any process that has a readable VMA for the page.
     */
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
