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
 * Builds the {@link Plan}s of the calls on the test's shmem file.
 *
 * <p>Plans are built from the combinators in {@link Plans}. {@code m} is always the state of the model.
 */
final class FilePlans {
    private FilePlans() {}

    /** Runs a plan for {@code len} pages of the file from the call's offset on, or up to the end of the file. */
    private static Plan forEachOffset(Call call, int len, Function<Offset, Plan> plan) {
        return forEach(
                m -> m.bounds().offsetIds().stream()
                        .skip(call.get(Arg.OFF))
                        .limit(len)
                        .toList(),
                plan);
    }

    /** Punches a hole of {@code len} pages. */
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
            Plan fillHole = sequence(allocate, recordModelLimit(PlanLimit.FALLOCATED_PAGE));
            // fillHole can run only if the page is still not resident after the swap-in.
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

    /**
     * Brings a page of the file back from swap, and sets no PTE. The model can do that only through a readable VMA of
     * the page, so any process that has one is used.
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
                return new SwapInPlans(mm, va, /* write= */ false, FolioSizes.SMALL, DO_NOTHING).shmemFault();
            }
        }
        return unsupported("swap-in of a shmem page that no VMA maps");
    }
}
