package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Shortens a long failing run by removing chunks: ranges of consecutive {@link StepGroupings}. */
final class StepGroupRemover {
    // How far dropGroups() goes in halving its chunks. Smaller chunks take more runs to try.
    private static final int DOWN_TO_EIGHTHS = 8;
    private static final int DOWN_TO_SIXTEENTHS = 16;
    private static final int DOWN_TO_SINGLE_GROUPS = Integer.MAX_VALUE;

    private final BestSizedRun best;

    private final ShrinkWorkBudget budget;

    StepGroupRemover(BestSizedRun best, ShrinkWorkBudget budget) {
        this.best = best;
        this.budget = budget;
    }

    void tryCoarseEdits() {
        dropGroups(StepGroupings::byRound, DOWN_TO_SIXTEENTHS);
        dropGroups(TagPatternGrouping::byTags, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byAddress, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byKind, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SIXTEENTHS);
        dropRaces();
        boolean hasLargeFoliosWithoutContpte =
                best.bounds().order() > 0 && best.bounds().cont() == 0;
        if (hasLargeFoliosWithoutContpte) {
            best.offer(best.run().withFoliosAsPages());
        }
    }

    /** Takes many runs. */
    void dropSingleGroups() {
        dropGroups(StepGroupings::byAddress, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byCall, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byStep, DOWN_TO_SINGLE_GROUPS);
    }

    /** Tries to remove each half of the groups, then each quarter, and so on up to {@code maxChunks}. */
    private void dropGroups(Function<SizedRun, int[]> grouping, int maxChunks) {
        int[] groupOfStep = grouping.apply(best.run());
        int groups = StepGroupings.countGroups(groupOfStep);
        int groupsPerChunk = (groups + 1) / 2;
        while (groupsPerChunk >= 1 && groups / groupsPerChunk <= maxChunks) {
            int end = groups;
            while (end > 0 && budget.hasWorkLeft()) {
                int start = Math.max(0, end - groupsPerChunk);
                boolean isRemoved = best.offer(withoutGroups(groupOfStep, start, end));
                if (isRemoved) {
                    groupOfStep = grouping.apply(best.run());
                    groups = StepGroupings.countGroups(groupOfStep);
                }
                // The next chunk ends where this chunk starts, unless a removal has left fewer groups than that.
                end = Math.min(start, groups);
            }
            groupsPerChunk /= 2;
        }
    }

    private SizedRun withoutGroups(int[] groupOfStep, int start, int end) {
        List<Op> rest = new ArrayList<>();
        for (int i = 0; i < groupOfStep.length; i++) {
            if (groupOfStep[i] < start || groupOfStep[i] >= end) {
                rest.add(best.ops().get(i));
            }
        }
        return new SizedRun(best.bounds(), rest);
    }

    private void dropRaces() {
        for (int parts = 2; parts <= DOWN_TO_EIGHTHS; parts *= 2) {
            for (int part = 0; part < parts; part++) {
                List<Op> ops = new ArrayList<>(best.ops());
                int start = part * ops.size() / parts;
                int end = (part + 1) * ops.size() / parts;
                ops.subList(start, end).replaceAll(Raced::withoutRace);
                best.offer(new SizedRun(best.bounds(), ops));
            }
        }
    }
}
