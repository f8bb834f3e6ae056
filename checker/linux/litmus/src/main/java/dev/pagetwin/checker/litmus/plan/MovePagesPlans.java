package dev.pagetwin.checker.litmus.plan;

import static dev.pagetwin.checker.litmus.plan.Plans.DO_NOTHING;
import static dev.pagetwin.checker.litmus.plan.Plans.prefer;
import static dev.pagetwin.checker.litmus.plan.Plans.report;
import static dev.pagetwin.checker.litmus.plan.Plans.sequence;
import static dev.pagetwin.checker.litmus.plan.Plans.unsupported;
import static dev.pagetwin.checker.litmus.plan.Plans.withState;
import static dev.pagetwin.checker.litmus.plan.Plans.withStateAndKernel;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the {@link Plan} of move_pages(2). Linux batches folios until it skips an address, and ends the call after a
 * batch with a failure. The plan migrates each folio at once, and only remembers such a failure.
 */
record MovePagesPlans(PageRange range, int node, boolean onlyExclusive) {
    /** On a real kernel, the test passes at most this many addresses, spread evenly over the range. */
    private static final int MAX_ADDRESSES = 32;

    Plan movePages() {
        Plan checkSharing = onlyExclusive ? range.forEachFolio(MovePagesPlans::giveUpIfSharingIsUnknown) : DO_NOTHING;
        return sequence(checkSharing, moveInNewBatch(0));
    }

    /** Linux 7.3 tracks only two processes per large folio. After a third, it may seem shared when it no longer is. */
    private static Plan giveUpIfSharingIsUnknown(Pfn folio) {
        return withStateAndKernel((m, kernel) -> {
            boolean isLarge = m.pagesOf(folio).size() > 1;
            boolean mayWronglySeemShared = isLarge
                    && kernel.mayHaveHadThreeProcesses(m, folio)
                    && !Rmap.of(m, folio).isShared(m);
            return mayWronglySeemShared
                    ? unsupported("the history of a large folio among three processes")
                    : DO_NOTHING;
        });
    }

    private Plan moveInNewBatch(int index) {
        return moveFrom(index, /* previous= */ null, /* batchHasFailed= */ false);
    }

    private Plan moveFrom(int index, @Nullable Pfn previous, boolean batchHasFailed) {
        int count = Math.min(range.len(), MAX_ADDRESSES);
        if (index == count) {
            return DO_NOTHING;
        }
        Va va = range.va().plus(index * range.len() / count);
        return withState(m -> {
            Pfn folio = folioAt(m, va);
            // Skipping an address ends the batch, and after a failure the whole call.
            Plan skip = batchHasFailed ? DO_NOTHING : moveInNewBatch(index + 1);
            if (folio == null || folio.equals(previous)) {
                return skip;
            }
            // If the folio does not move, the model cannot tell what the call returns.
            Plan ifNotMigrated = report(Remark.Kind.RESULT, Remark.UNKNOWN);
            Plan migration = sequence(
                    MigrationPlans.migrateOrSplit(folio, node, ifNotMigrated),
                    withState(after -> moveFrom(index + 1, folio, batchHasFailed || isOnOtherNode(after, va))));
            // Linux usually skips a folio that is on the node already.
            Plan preferSkip = prefer(skip, migration);
            Plan moveUnlessOnNode = Allocation.nodeOf(m, folio) == node ? preferSkip : prefer(migration, skip);
            if (!onlyExclusive) {
                return moveUnlessOnNode;
            }
            // With onlyExclusive, Linux usually also skips a folio that it considers shared.
            return Rmap.of(m, folio).chooseBySharing(/* shared= */ preferSkip, /* exclusive= */ moveUnlessOnNode);
        });
    }

    private boolean isOnOtherNode(Machine m, Va va) {
        Pfn folio = folioAt(m, va);
        return folio != null && Allocation.nodeOf(m, folio) != node;
    }

    private @Nullable Pfn folioAt(Machine m, Va va) {
        Pte.Present pte = m.mm(range.mm()).present(va);
        return pte == null ? null : m.head(pte.page());
    }
}
