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
    /** The smallest failing run so far. {@code offer} adopts a run with the same failure, and returns true. */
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
        while (canHalveContpteBlocks(best.bounds())) {
            boolean isAccepted = best.offer(BlockHalver.halve(best.run()));
            if (!isAccepted) {
                break;
            }
            renumber();
        }
    }

    /**
     * A halved block must keep at least 2 PTEs; {@code cont()} is the present number. Blocks are not halved on a
     * machine that has {@code regions()}: ranges of RAM whose tag storage the kernel manages.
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
            int groupSize = type == MmId.class ? 1 : pagesPerFolio;
            boolean isCompacted = best.offer(best.run().withIdsCompacted(type, groupSize));
            if (!isCompacted) {
                best.offer(best.run().withIdsShiftedDown(type, groupSize));
            }
        }
    }

    /**
     * Lowers one bound to the smallest value at which the run still fails. Most bugs show at the least value, so that
     * is tried first. Then this bisects. The lower end is {@code tooLow}, the highest value that was refused. The upper
     * end is the value in the best run, which falls whenever a value is accepted.
     */
    private void lowerBound(MachineDimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < valueInBestRun(dimension) && budget.hasWorkLeft()) {
            Bounds lower = boundsWith(dimension, tried);
            // skipReason() is null if the design supports a machine with these bounds.
            boolean isAccepted =
                    lower != null && design.skipReason(lower) == null && best.offer(StepFitter.fit(best.run(), lower));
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
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
