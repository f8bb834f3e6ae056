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
 * Builds the {@link Plan} of move_pages(2), which says which operations of the specification (the model) this call of a
 * litmus test runs.
 *
 * <p>Linux collects folios into a batch until it meets an address that it skips, and then migrates the batch. If a
 * folio of the batch could not be moved, the call ends after that batch. The plan migrates each folio at once, and only
 * remembers whether the current batch has had a failure.
 *
 * <p>The combinators come from {@link Plans}. In {@code prefer(a, b)}, {@code a} is Linux's normal choice, and a kernel
 * would also be free to choose {@code b}. {@code m} is always the state of the model.
 *
 * @param range the pages that the call names
 * @param node the NUMA node to move to
 * @param onlyExclusive whether folios that another process maps too are skipped
 */
record MovePagesPlans(PageRange range, int node, boolean onlyExclusive) {
    /** On a real kernel, the test passes at most this many addresses, spread evenly over the range. */
    private static final int MAX_ADDRESSES = 32;

    /** The plan of the whole call. */
    Plan movePages() {
        Plan checkSharing = onlyExclusive ? range.forEachFolio(MovePagesPlans::giveUpIfSharingIsUnknown) : DO_NOTHING;
        return sequence(checkSharing, moveInNewBatch(0));
    }

    /**
     * Ends the call as unsupported if the model cannot tell whether Linux considers a folio shared. Linux 7.3 tracks
     * only two processes for each large folio. Once a third process has mapped it, the folio may seem shared when it no
     * longer is.
     */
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

    /**
     * The plan for the rest of the call.
     *
     * @param index the position of the next address in the list that the call passes
     * @param previous the folio at the preceding address, or null at the start of a batch
     * @param batchHasFailed whether a folio of the current batch could not be moved
     */
    private Plan moveFrom(int index, @Nullable Pfn previous, boolean batchHasFailed) {
        int count = Math.min(range.len(), MAX_ADDRESSES);
        if (index == count) {
            return DO_NOTHING;
        }
        Va va = range.va().plus(index * range.len() / count);
        return withState(m -> {
            Pfn folio = folioAt(m, va);
            // Skipping an address ends the batch. If the batch has had a failure, the whole call ends.
            Plan skip = batchHasFailed ? DO_NOTHING : moveInNewBatch(index + 1);
            // Skip an address that has no page, or whose folio the batch already has.
            if (folio == null || folio.equals(previous)) {
                return skip;
            }
            // Move this folio, and go on with the next address. If the folio does not move, the model cannot tell what
            // the call returns.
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
