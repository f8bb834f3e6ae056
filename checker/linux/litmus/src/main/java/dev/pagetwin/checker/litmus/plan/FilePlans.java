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

/**
 * Builds the {@link Plan}s of the calls on the test's shmem file.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code repeatWhile(test, a)} runs {@code a} for as long as the test holds.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code first(a, b)} runs {@code a} if it can run, and otherwise {@code b}. So {@code first(a, DONE)} means
 *       "a, if possible".
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 *   <li>{@code lacks(feature)} ends the call as unsupported by the model.
 * </ul>
 */
final class FilePlans {
    private FilePlans() {}

    /** Runs a plan for {@code len} pages of the file from the call's offset on, or up to the end of the file. */
    private static Plan eachOffset(Call call, int len, Function<Offset, Plan> plan) {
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
                ? lacks("holes in part of a page")
                : eachOffset(call, len, offset -> take(new Punch(offset)));
    }

    /** {@code MADV_REMOVE}: punches out the file's pages that a range maps. */
    static Plan remove(Span span) {
        return span.eachPage(va -> given(m -> {
            Offset offset = m.offset(span.mm(), va);
            return offset == null ? DONE : take(new Punch(offset));
        }));
    }

    /** Makes each page resident: swaps it in, or allocates it if it is a hole. */
    static Plan fallocate(Call call) {
        return eachOffset(call, call.len(), offset -> {
            Plan allocate = Allocation.page(page -> new Shmem.Add(offset, page), returns("ENOMEM"));
            Plan fillHole = sequence(allocate, meets(PlanLimit.FALLOCATED_PAGE));
            // fillHole can run only if the page is still not resident after the swap-in.
            return sequence(swapIn(offset), first(fillHole, DONE));
        });
    }

    /** read(2) of one page. A hole reads as 0. */
    static Plan read(Call call) {
        return eachOffset(
                call,
                1,
                // Swap the page in if necessary, report that there was no signal, and show its data.
                offset -> sequence(swapIn(offset), show(Remark.Kind.SIGNAL, "none"), given(m -> {
                    Pfn page = m.file().resident(offset);
                    return show(
                            Remark.Kind.DATA, page == null ? 0 : m.page(page).data());
                })));
    }

    /**
     * Brings a page of the file back from swap, and sets no PTE. The model can do that only through a readable VMA of
     * the page, so any process that has one is used.
     */
    private static Plan swapIn(Offset offset) {
        // Take swap-in faults through the first such VMA until the page has left swap.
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
