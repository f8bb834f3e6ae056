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
 * move_pages(2). It collects folios until it meets a page that it does not add, and then migrates them. If one of them
 * stays, the call ends there.
 */
record MovePagesPlans(Span at, int node, boolean onlyExclusive) {
    /** The executor gives the call at most this many addresses, spread over the range. */
    private static final int MOST_ADDRESSES = 32;

    Plan all() {
        return from(0, null, /* hasFailed= */ false);
    }

    /**
     * The rest of the call.
     *
     * @param previous the folio at the address before, if the batch has it
     * @param hasFailed whether a folio of the batch has stayed
     */
    private Plan from(int index, @Nullable Pfn previous, boolean hasFailed) {
        int count = Math.min(at.len(), MOST_ADDRESSES);
        if (index == count) {
            return DONE;
        }
        Va va = at.va().plus(index * at.len() / count);
        return given(m -> {
            Pfn folio = folioAt(m, va);
            Plan afterBatch = hasFailed ? DONE : from(index + 1, null, /* hasFailed= */ false);
            if (folio == null || folio.equals(previous)) {
                return afterBatch;
            }
            Plan migration = sequence(
                    MigrationPlans.migrateOrSplit(folio, node, show(Remark.Kind.RESULT, Remark.UNKNOWN)),
                    given(after -> from(index + 1, folio, hasFailed || staysElsewhere(after, va))));
            Plan passedOver = prefer(afterBatch, migration);
            Plan ifElsewhere = Allocation.nodeOf(m, folio) == node ? passedOver : prefer(migration, afterBatch);
            return onlyExclusive ? Rmap.of(m, folio).ifSeemsShared(passedOver, ifElsewhere) : ifElsewhere;
        });
    }

    private boolean staysElsewhere(Machine m, Va va) {
        Pfn folio = folioAt(m, va);
        return folio != null && Allocation.nodeOf(m, folio) != node;
    }

    private @Nullable Pfn folioAt(Machine m, Va va) {
        Pte.Present pte = m.mm(at.mm()).present(va);
        return pte == null ? null : m.head(pte.page());
    }
}
