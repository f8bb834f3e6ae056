package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DONE;
import static dev.pagetwin.checker.litmus.plan.Plans.given;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.show;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the {@link Plan} of move_pages(2). Linux collects folios into a batch until it meets an address that it skips,
 * and then migrates the batch. If a folio of the batch cannot be moved, the call ends there.
 *
 * <p>A plan lists the operations of the specification that Linux takes for a call. Below, {@code m} is the model's
 * state. This file builds plans with these combinators of {@link Plans}:
 *
 * <ul>
 *   <li>{@code DONE} does nothing.
 *   <li>{@code sequence(a, b)} runs {@code a} and then {@code b}.
 *   <li>{@code given(m -> plan)} builds a plan only when it is reached, from the state at that time.
 *   <li>{@code prefer(a, b)} runs {@code a} if it can run, and otherwise {@code b}, as Linux usually does. A check
 *       that allows every kernel policy explores both.
 *   <li>{@code show(kind, value)} adds a value to the outcome of the call.
 * </ul>
 *
 * @param span the pages that the call names
 * @param node the NUMA node to move to
 * @param onlyExclusive whether folios that another process maps too are skipped
 */
record MovePagesPlans(Span span, int node, boolean onlyExclusive) {
    /** On a real kernel, the test passes at most this many addresses, spread evenly over the range. */
    private static final int MOST_ADDRESSES = 32;

    /** The plan of the whole call. */
    Plan all() {
        return from(0, null, /* hasFailed= */ false);
    }

    /**
     * The plan of the call from one of its addresses on.
     *
     * @param previous the folio at the address before, if it is in the current batch
     * @param hasFailed whether a folio of the current batch could not be moved
     */
    private Plan from(int index, @Nullable Pfn previous, boolean hasFailed) {
        int count = Math.min(span.len(), MOST_ADDRESSES);
        if (index == count) {
            return DONE;
        }
        Va va = span.va().plus(index * span.len() / count);
        return given(m -> {
            Pfn folio = folioAt(m, va);
            // Skipping an address ends the batch, and also the call if the batch has failed.
            Plan skip = hasFailed ? DONE : from(index + 1, null, /* hasFailed= */ false);
            if (folio == null || folio.equals(previous)) {
                return skip;
            }
            // Move this folio, and go on with the next address. If the folio stays, the call's result is unknown.
            Plan migration = sequence(
                    MigrationPlans.migrateOrSplit(folio, node, show(Remark.Kind.RESULT, Remark.UNKNOWN)),
                    given(after -> from(index + 1, folio, hasFailed || staysElsewhere(after, va))));
            // Linux usually skips a folio that is on the node already, and a shared folio if onlyExclusive is set.
            Plan preferSkip = prefer(skip, migration);
            Plan byNode = Allocation.nodeOf(m, folio) == node ? preferSkip : prefer(migration, skip);
            return onlyExclusive ? Rmap.of(m, folio).ifSeemsShared(preferSkip, byNode) : byNode;
        });
    }

    private boolean staysElsewhere(Machine m, Va va) {
        Pfn folio = folioAt(m, va);
        return folio != null && Allocation.nodeOf(m, folio) != node;
    }

    private @Nullable Pfn folioAt(Machine m, Va va) {
        Pte.Present pte = m.mm(span.mm()).present(va);
        return pte == null ? null : m.head(pte.page());
    }
}
