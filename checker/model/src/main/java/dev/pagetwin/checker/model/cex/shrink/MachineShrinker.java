package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Moves a failing run to a smaller simulated machine, for the {@link SizeShrinker}. The <em>bounds</em> of a machine
 * are its sizes, such as the number of swap slots. An <em>id</em> is the number of a process, address, frame or slot.
 *
 * <p>For example, a run that uses only the slots 40 and 41 is renumbered to use the slots 0 and 1, and then fits a
 * machine with two slots. Each such edit is kept only if the run still has the same failure.
 */
final class MachineShrinker {
    private final BestSizedRun best;
    private final ShrinkWorkBudget budget;

    /** The implementation under test, which may not support every size. */
    private final Design design;

    MachineShrinker(BestSizedRun best, ShrinkWorkBudget budget, Design design) {
        this.best = best;
        this.budget = budget;
        this.design = design;
    }

    /** Renumbers the ids, lowers each bound, and then halves the contpte blocks for as long as the failure remains. */
    void shrinkMachine() {
        renumber();
        MachineDimension.ALL.forEach(this::lowerBound);
        while (canHalveContpteBlocks(best.bounds()) && best.offer(best.run().withHalvedBlocks())) {
            renumber();
        }
    }

    /**
     * A halved block must keep at least 2 PTEs. Blocks are not halved on a machine that has regions of dynamic tag
     * storage.
     */
    private static boolean canHalveContpteBlocks(Bounds bounds) {
        return bounds.cont() > 2 && bounds.regions().isEmpty();
    }

    /**
     * Renumbers the processes, addresses, frames and slots so that no number is skipped: 3, 7, 9 become 0, 1, 2. If the
     * run then passes, this tries to shift the numbers down and keep their distances: 0, 4, 6.
     */
    private void renumber() {
        int pagesPerFolio = 1 << best.bounds().order();
        for (Class<? extends Id> type : List.of(MmId.class, Va.class, Pfn.class, SlotId.class)) {
            // Ids move in aligned groups, which keeps large folios whole.
            int group = type == MmId.class ? 1 : pagesPerFolio;
            if (!best.offer(best.run().withIdsCompacted(type, group))) {
                best.offer(best.run().withIdsShiftedDown(type, group));
            }
        }
    }

    /**
     * Lowers one bound as far as the failure remains. Most bugs allow the least value, so that value is tried first.
     * After that this bisects between {@code tooLow}, the highest value that has lost the failure, and the value in the
     * best run. An accepted value becomes the value in the best run.
     */
    private void lowerBound(MachineDimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < valueInBestRun(dimension) && budget.hasWorkLeft()) {
            Bounds lower = boundsWith(dimension, tried);
            // skipReason() is null if the design supports a machine with these bounds.
            boolean isAccepted = lower != null
                    && design.skipReason(lower) == null
                    && best.offer(best.run().fittedTo(lower));
            if (!isAccepted) {
                tooLow = tried;
            }
            tried = (tooLow + valueInBestRun(dimension)) / 2;
        }
    }

    private int valueInBestRun(MachineDimension dimension) {
        return dimension.value().applyAsInt(best.bounds());
    }

    /** The best run's bounds with one dimension changed. Null if the new value contradicts another bound. */
    private @Nullable Bounds boundsWith(MachineDimension dimension, int value) {
        try {
            return dimension.resize().apply(best.bounds(), value);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
