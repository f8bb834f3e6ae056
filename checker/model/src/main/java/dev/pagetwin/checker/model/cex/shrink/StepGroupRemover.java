package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Shortens a long failing run for the {@link SizeShrinker}, by trying to remove many steps at once. The steps are
 * divided into numbered <em>groups</em> that belong together, such as all steps on one address: see {@link
 * StepGroupings}. A <em>chunk</em> is a range of consecutive groups, which one attempt removes together.
 */
final class StepGroupRemover {
    // How far dropGroups() goes in halving its chunks. Smaller chunks take more runs to try.
    private static final int DOWN_TO_EIGHTHS = 8;
    private static final int DOWN_TO_SIXTEENTHS = 16;
    private static final int DOWN_TO_SINGLE_GROUPS = Integer.MAX_VALUE;

    /** The shortest failing run so far. {@code offer} adopts a run with the same failure, and returns true. */
    private final BestSizedRun best;

    private final ShrinkWorkBudget budget;

    StepGroupRemover(BestSizedRun best, ShrinkWorkBudget budget) {
        this.best = best;
        this.budget = budget;
    }

    /** Tries the edits that remove much at once. */
    void tryCoarseEdits() {
        dropGroups(StepGroupings::byRound, DOWN_TO_SIXTEENTHS);
        dropGroups(TagPatternGrouping::byTags, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byAddress, DOWN_TO_EIGHTHS);
        dropGroups(StepGroupings::byKind, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SIXTEENTHS);
        dropRaces();
        // order() is the order of large folios, and cont() is the number of PTEs in a contpte block, or 0.
        boolean hasLargeFoliosWithoutContpte =
                best.bounds().order() > 0 && best.bounds().cont() == 0;
        if (hasLargeFoliosWithoutContpte) {
            best.offer(best.run().withFoliosAsPages());
        }
    }

    /** Tries to drop as little as one address, page, call or step. That takes many runs. */
    void dropSingleGroups() {
        dropGroups(StepGroupings::byAddress, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byPage, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byCall, DOWN_TO_SINGLE_GROUPS);
        dropGroups(StepGroupings::byStep, DOWN_TO_SINGLE_GROUPS);
    }

    /**
     * Tries to remove chunks: each half of the groups, then each quarter, and so on. The chunks of each size are tried
     * from the last to the first.
     *
     * @param grouping gives the group of each step of a run
     * @param maxChunks stops the halving once the groups would be divided into more chunks than this
     */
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

    /** The best run without the steps of the groups from {@code start} up to, but not including, {@code end}. */
    private SizedRun withoutGroups(int[] groupOfStep, int start, int end) {
        List<Op> rest = new ArrayList<>();
        for (int i = 0; i < groupOfStep.length; i++) {
            if (groupOfStep[i] < start || groupOfStep[i] >= end) {
                rest.add(best.ops().get(i));
            }
        }
        return new SizedRun(best.bounds(), rest);
    }

    /**
     * Tries to take the <em>races</em> out of each half of the run, then of each quarter, and of each eighth. A race is
     * an action of another CPU in the middle of a step; the step itself stays.
     */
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
