package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.attempt;
import static dev.pagetwin.checker.litmus.plan.Plans.forEach;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.meets;
import static dev.pagetwin.checker.litmus.plan.Plans.returns;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.take;
import static dev.pagetwin.checker.litmus.plan.Plans.when;

import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.fork.Dma;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.state.Pfn;

/** The calls that pin a page, and write to it as a device does. */
record PinPlans(Span at, FolioSizes sizes) {
    private FaultPlans faults(boolean write) {
        return new FaultPlans(at.mm(), at.va(), write, sizes, DONE);
    }

    /** A process has one pin at a time. A long-term pin first moves its page out of tag storage. */
    Plan pin() {
        Plan pin = given(m -> {
            Pfn page = m.mm(at.mm()).presentAt(at.va()).page();
            return m.blockAround(page) == null
                    ? take(new Pin(at.mm(), at.va(), /* write= */ true))
                    : sequence(take(new Migrate.Isolate(page)), MigrationPlans.evacuate(page), pin());
        });
        // io_uring dirties nothing that it writes, so the executor loads from the page and stores the same data.
        Plan storeAgain = given(m -> take(
                new Store(at.mm(), at.va(), m.mappedContent(at.mm(), at.va()).data())));
        return sequence(
                unpin(),
                faults(/* write= */ false).then(DONE, name -> returns("EFAULT")),
                faults(/* write= */ true).then(storeAgain, name -> returns("EFAULT")),
                faults(/* write= */ true).then(pin, name -> returns("EFAULT")));
    }

    Plan unpin() {
        return forEach(m -> m.mm(at.mm()).pins().keys(), va -> attempt(new Unpin(at.mm(), va)));
    }

    Plan dma(int data) {
        return forEach(
                m -> m.mm(at.mm()).pins().keys(),
                va -> sequence(
                        when(m -> !m.folio(m.mm(at.mm()).pins().at(va).page()).dirty(), meets(PlanLimit.DIRTY_BY_DMA)),
                        take(new Dma(at.mm(), va, data))));
    }
}
