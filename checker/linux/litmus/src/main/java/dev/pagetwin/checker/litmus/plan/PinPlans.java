package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.endCallWith;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.recordModelLimit;
import static dev.pagetwin.checker.litmus.plan.Plans.runOp;
import static dev.pagetwin.checker.litmus.plan.Plans.runOpIfPossible;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.when;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.function.Predicate;

/**
 * Builds the {@link Plan}s of the calls that pin a page, write to it as a device does, and unpin it. A plan says which
 * operations of the specification (the model) a call of a litmus test runs. On a real kernel, the test pins a page by
 * registering it as an io_uring buffer.
 *
 * <p>{@code sequence}, {@code runOp} and the other combinators come from {@link Plans}. {@code m} is always the state
 * of the model.
 *
 * @param range the page that the call names
 * @param sizes the folio sizes that a fault may allocate
 */
record PinPlans(PageRange range, FolioSizes sizes) {
    /**
     * Drops the process's earlier pin, dirties the page, and pins it for writing.
     *
     * <p>Some machines lend RAM that is reserved for tags (tag storage) to ordinary pages. A pin would keep the kernel
     * from taking that RAM back, so a page in tag storage is migrated away first.
     */
    Plan pin() {
        Plan pinPresentPage = withState(m -> {
            Pfn page = m.mm(range.mm()).presentAt(range.va()).page();
            boolean isOutsideTagStorage = m.blockAround(page) == null;
            if (isOutsideTagStorage) {
                return runOp(new Pin(range.mm(), range.va(), /* write= */ true));
            }
            // Migrate the page away, and then start the whole call over.
            return sequence(runOp(new Migrate.Isolate(page)), MigrationPlans.evacuate(page), pin());
        });
        // io_uring does not dirty the pages that it writes. So the test dirties the page itself: it loads from the
        // page, and stores the same data. The load, the store and the pin may each take page faults.
        Plan storeAgain = withState(m -> runOp(new Store(
                range.mm(), range.va(), m.mappedContent(range.mm(), range.va()).data())));
        return sequence(
                unpin(),
                faults(/* write= */ false).thenAccess(DO_NOTHING, _ -> endCallWith("EFAULT")),
                faults(/* write= */ true).thenAccess(storeAgain, _ -> endCallWith("EFAULT")),
                faults(/* write= */ true).thenAccess(pinPresentPage, _ -> endCallWith("EFAULT")));
    }

    Plan unpin() {
        return forEach(m -> m.mm(range.mm()).pins().keys(), va -> runOpIfPossible(new Unpin(range.mm(), va)));
    }

    /** Writes data to the pinned page, without going through the page tables. */
    Plan dma(int data) {
        return forEach(m -> m.mm(range.mm()).pins().keys(), va -> writeThroughPin(va, data));
    }

    private Plan writeThroughPin(Va va, int data) {
        // The model's DMA dirties a clean folio, but io_uring leaves it clean. Record that known difference.
        Predicate<Machine> isFolioClean =
                m -> !m.folio(m.mm(range.mm()).pins().at(va).page()).dirty();
        return sequence(
                when(isFolioClean, recordModelLimit(PlanLimit.DIRTY_BY_DMA)), runOp(new Dma(range.mm(), va, data)));
    }

    /**
     * The page faults of one access. {@code thenAccess(access, onSignal)} takes faults until the PTE permits the
     * access, and then runs {@code access}. If the access is refused, the plan from {@code onSignal} runs instead.
     */
    private FaultPlans faults(boolean write) {
        return new FaultPlans(range.mm(), range.va(), write, sizes, /* afterFailedAllocation= */ DO_NOTHING);
    }
}
