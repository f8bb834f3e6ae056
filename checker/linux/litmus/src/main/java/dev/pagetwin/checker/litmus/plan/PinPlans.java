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

/**
 * Builds the {@link Plan}s of the calls that pin a page, write to it as a device does, and unpin it. On a real kernel,
 * the test pins a page by registering it as an io_uring buffer.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code take(op)} runs an operation. It waits if a lock is held, and cannot run if the operation is rejected
 *       for another reason.
 *   <li>{@code attempt(op)} runs an operation if it is allowed, and otherwise does nothing.
 *   <li>{@code DONE} does nothing.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code forEach(m -> items, item -> plan)} runs one plan for each item in turn.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code when(test, a, b)} runs {@code a} if the test holds, and otherwise {@code b}, if there is a
 *       {@code b}.
 *   <li>{@code returns(result)} ends the call with that result.
 *   <li>{@code meets(limit)} records that the model is known to differ from Linux here, and goes on.
 * </ul>
 *
 * @param span the page that the call names
 */
record PinPlans(Span span, FolioSizes sizes) {
    private FaultPlans faults(boolean write) {
        return new FaultPlans(span.mm(), span.va(), write, sizes, DONE);
    }

    /**
     * Drops the process's earlier pin, dirties the page, and pins it for writing. A long-term pin first migrates a page
     * that lies in tag storage.
     */
    Plan pin() {
        Plan pin = given(m -> {
            Pfn page = m.mm(span.mm()).presentAt(span.va()).page();
            // Pin a page outside tag storage at once. Migrate any other page away, and start over.
            return m.blockAround(page) == null
                    ? take(new Pin(span.mm(), span.va(), /* write= */ true))
                    : sequence(take(new Migrate.Isolate(page)), MigrationPlans.evacuate(page), pin());
        });
        // io_uring does not dirty the pages that it writes. So the test first loads from the page and stores the same
        // data, which gives the three rounds of faults below: for the load, the store and the pin.
        Plan storeAgain = given(m -> take(new Store(
                span.mm(), span.va(), m.mappedContent(span.mm(), span.va()).data())));
        return sequence(
                unpin(),
                faults(/* write= */ false).thenAccess(DONE, signalName -> returns("EFAULT")),
                faults(/* write= */ true).thenAccess(storeAgain, signalName -> returns("EFAULT")),
                faults(/* write= */ true).thenAccess(pin, signalName -> returns("EFAULT")));
    }

    Plan unpin() {
        return forEach(m -> m.mm(span.mm()).pins().keys(), va -> attempt(new Unpin(span.mm(), va)));
    }

    /** Writes data to the pinned page, without going through the page tables. */
    Plan dma(int data) {
        // Write through each pin. If the folio is clean, first record that the model may differ from Linux.
        return forEach(
                m -> m.mm(span.mm()).pins().keys(),
                va -> sequence(
                        when(
                                m -> !m.folio(m.mm(span.mm()).pins().at(va).page())
                                        .dirty(),
                                meets(PlanLimit.DIRTY_BY_DMA)),
                        take(new Dma(span.mm(), va, data))));
    }
}
