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
 * Builds the {@link Plan}s that pin a page, write to it as a device does, and unpin it. On a real kernel, the test pins
 * a page by registering it as an io_uring buffer.
 */
record PinPlans(PageRange range, FolioSizes sizes) {
    /**
     * Drops the earlier pin. A page in tag storage is migrated first, or the pin would keep the kernel from that RAM.
     */
    Plan pin() {
        Plan pinPresentPage = withState(m -> {
            Pfn page = m.mm(range.mm()).presentAt(range.va()).page();
            boolean isOutsideTagStorage = m.blockAround(page) == null;
            if (isOutsideTagStorage) {
                return runOp(new Pin(range.mm(), range.va(), /* write= */ true));
            }
            return sequence(runOp(new Migrate.Isolate(page)), MigrationPlans.evacuate(page), pin());
        });
        // io_uring does not dirty the pages that it writes, so the test loads from the page and stores the same data.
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

    Plan dma(int data) {
        return forEach(m -> m.mm(range.mm()).pins().keys(), va -> writeThroughPin(va, data));
    }

    private Plan writeThroughPin(Va va, int data) {
        // The model's DMA dirties a clean folio, but io_uring leaves it clean.
        Predicate<Machine> isFolioClean =
                m -> !m.folio(m.mm(range.mm()).pins().at(va).page()).dirty();
        return sequence(
                when(isFolioClean, recordModelLimit(PlanLimit.DIRTY_BY_DMA)), runOp(new Dma(range.mm(), va, data)));
    }

    private FaultPlans faults(boolean write) {
        return new FaultPlans(range.mm(), range.va(), write, sizes, /* afterFailedAllocation= */ DO_NOTHING);
    }
}
