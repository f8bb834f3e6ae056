package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.CANNOT_RUN;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.firstThatCanRun;
import static dev.pagetwin.checker.litmus.plan.Plans.orInjectedFailure;
import static dev.pagetwin.checker.litmus.plan.Plans.repeatWhile;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.shmem.Shmem;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;

/** Builds the {@link Plan} of swapoff(2). */
final class SwapoffPlans {
    private SwapoffPlans() {}

    /** Empties the swap device, turns it off, and turns it on again, as a test's call {@code swapoff} does. */
    static Plan swapoff() {
        return sequence(
                runOp(new Swapoff()),
                repeatWhile(m -> m.anySlotInUse(SwapDeviceId.FIRST), withState(SwapoffPlans::unuseNext)),
                runOp(new Swapoff.Finish()),
                runOp(new Swapon()));
    }

    /** The next step of {@code try_to_unuse}, in Linux's order: shmem, each process, and the rest of the swap cache. */
    private static Plan unuseNext(Machine m) {
        List<Plan> steps = new ArrayList<>();
        for (Offset offset : m.file().entries().keys()) {
            SlotId slot = m.file().swapped(offset);
            if (slot != null) {
                steps.add(firstThatCanRun(runOp(new Shmem.Unuse(offset)), readIntoSwapCache(slot)));
            }
        }
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                Pte.Swap entry = m.mm(mm).swap(va);
                if (entry != null) {
                    steps.add(firstThatCanRun(runOp(new Unuse(mm, va)), readIntoSwapCache(entry.slot())));
                }
            }
        }
        m.folios().keys().forEach(folio -> steps.add(runOp(new FreeSwap(folio))));
        return firstThatCanRun(steps.toArray(Plan[]::new));
    }

    /** A failed allocation ends swapoff with ENOMEM. */
    private static Plan readIntoSwapCache(SlotId slot) {
        Plan read = orInjectedFailure(
                Allocation.withFolioForSwapRead(slot, /* order= */ 0, page -> new Readahead(slot, page)),
                sequence(runOp(new Swapoff.Interrupt()), endCallWith("ENOMEM")));
        return when(m -> m.cachedAt(slot) == null, read, CANNOT_RUN);
    }
}
