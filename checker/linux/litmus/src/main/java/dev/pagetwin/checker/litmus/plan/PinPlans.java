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
 * Builds the {@link Plan}s of the calls that pin a page, write to it as a device does, and unpin it. On a real kernel,
 * the test pins a page by registering it as an io_uring buffer.
 *
 * <p>Plans are built from the combinators in {@link Plans}. {@code m} is always the state of the model.
 *
 * @param range the page that the call names
 */
record PinPlans(PageRange range, FolioSizes sizes) {
    /**
     * Drops the process's earlier pin, dirties the page, and pins it for writing. A long-term pin first migrates a page
     * that lies in tag storage.
     */
    Plan pin() {
        Plan pin = withState(m -> {
            Pfn page = m.mm(range.mm()).presentAt(range.va()).page();
            // A page in tag storage is migrated away, and then the call starts over.
            boolean isOutsideTagStorage = m.blockAround(page) == null;
            return isOutsideTagStorage
                    ? runOp(new Pin(range.mm(), range.va(), /* write= */ true))
                    : sequence(runOp(new Migrate.Isolate(page)), MigrationPlans.evacuate(page), pin());
        });
        // io_uring does not dirty the pages that it writes. So the test first loads from the page and stores the same
        // data, which gives the three rounds of faults below: for the load, the store and the pin.
        Plan storeAgain = withState(m -> runOp(new Store(
                range.mm(), range.va(), m.mappedContent(range.mm(), range.va()).data())));
        return sequence(
                unpin(),
                faults(/* write= */ false).thenAccess(DO_NOTHING, signalName -> endCallWith("EFAULT")),
                faults(/* write= */ true).thenAccess(storeAgain, signalName -> endCallWith("EFAULT")),
                faults(/* write= */ true).thenAccess(pin, signalName -> endCallWith("EFAULT")));
    }

    Plan unpin() {
        return forEach(m -> m.mm(range.mm()).pins().keys(), va -> runOpIfPossible(new Unpin(range.mm(), va)));
    }

    /** Writes data to the pinned page, without going through the page tables. */
    Plan dma(int data) {
        return forEach(m -> m.mm(range.mm()).pins().keys(), va -> writeThroughPin(va, data));
    }

    private Plan writeThroughPin(Va va, int data) {
        Predicate<Machine> isFolioClean =
                m -> !m.folio(m.mm(range.mm()).pins().at(va).page()).dirty();
        return sequence(
                when(isFolioClean, recordModelLimit(PlanLimit.DIRTY_BY_DMA)), runOp(new Dma(range.mm(), va, data)));
    }

    private FaultPlans faults(boolean write) {
        return new FaultPlans(range.mm(), range.va(), write, sizes, DO_NOTHING);
    }
}
