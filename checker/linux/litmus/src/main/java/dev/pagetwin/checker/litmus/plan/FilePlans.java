package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.first;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.lacks;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;
import static dev.pagetwin.checker.litmus.plan.Plans.take;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import java.util.function.Function;

/** The calls on the shmem file. */
final class FilePlans {
    private FilePlans() {}

    private static Plan eachOffset(Call call, int len, Function<Offset, Plan> plan) {
        return forEach(
                m -> m.bounds().offsetIds().stream()
                        .skip(call.get(Arg.OFF))
                        .limit(len)
                        .toList(),
                plan);
    }

    static Plan punch(Call call, int len) {
        return call.has(Arg.GRANULE)
                ? lacks("holes in part of a page")
                : eachOffset(call, len, offset -> take(new Punch(offset)));
    }

    static Plan remove(Span at) {
        return at.eachPage(va -> given(m -> {
            Offset offset = m.offset(at.mm(), va);
            return offset == null ? DONE : take(new Punch(offset));
        }));
    }

    static Plan fallocate(Call call) {
        return eachOffset(
                call,
                call.len(),
                offset -> sequence(
                        swapIn(offset),
                        first(
                                sequence(
                                        Allocation.page(page -> new Shmem.Add(offset, page), returns("ENOMEM")),
                                        meets(PlanLimit.FALLOCATED_PAGE)),
                                DONE)));
    }

    static Plan read(Call call) {
        return eachOffset(
                call,
                1,
                offset -> sequence(swapIn(offset), show(Remark.Kind.SIGNAL, "none"), given(m -> {
                    Pfn page = m.file().resident(offset);
                    return show(
                            Remark.Kind.DATA, page == null ? 0 : m.page(page).data());
                })));
    }

    /** The model swaps a page of the file in only through a VMA. No PTE is set. */
    private static Plan swapIn(Offset offset) {
        return repeatWhile(m -> m.file().swapped(offset) != null, given(m -> {
            for (MmId mm : m.mms().keys()) {
                Va va = m.mm(mm)
                        .vmas()
                        .first(vma -> Objects.equals(offset, vma.offset())
                                && vma.prot().readable());
                if (va != null) {
                    return new SwapInPlans(mm, va, /* write= */ false, FolioSizes.SMALL, DONE).shmem();
                }
            }
            return lacks("swap-in of a shmem page that no VMA maps");
        }));
    }
}
