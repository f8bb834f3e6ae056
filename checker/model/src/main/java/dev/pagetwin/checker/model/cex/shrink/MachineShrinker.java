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

/** Renumbers a failing run's ids and lowers its bounds, for as long as the failure remains. */
final class MachineShrinker {
    private final BestSizedRun best;

    private final ShrinkWorkBudget budget;

    private final Design design;

    MachineShrinker(BestSizedRun best, ShrinkWorkBudget budget, Design design) {
        this.best = best;
        this.budget = budget;
        this.design = design;
    }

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

    /** A halved block must keep at least 2 PTEs. Blocks are not halved on a machine with tag storage regions. */
    private static boolean canHalveContpteBlocks(Bounds bounds) {
        return bounds.cont() > 2 && bounds.regions().isEmpty();
    }

    /** Closes the gaps between ids: 3, 7, 9 become 0, 1, 2. If the run then passes, tries 0, 4, 6. */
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

    /** Most bugs show at the least value, so that is tried first. Then this bisects. */
    private void lowerBound(MachineDimension dimension) {
        int tooLow = dimension.least() - 1;
        int tried = dimension.least();
        while (tried > tooLow && tried < valueInBestRun(dimension) && budget.hasWorkLeft()) {
            Bounds lower = boundsWith(dimension, tried);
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

    /** Null if the new value contradicts another bound. */
    private @Nullable Bounds boundsWith(MachineDimension dimension, int value) {
        try {
            return dimension.resize().apply(best.bounds(), value);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
