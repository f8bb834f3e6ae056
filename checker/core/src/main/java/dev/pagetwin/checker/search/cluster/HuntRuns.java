package dev.pagetwin.checker.search.cluster;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.search.DesignName;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.spec.preset.Presets;
import java.io.Serializable;
import java.util.Arrays;

/**
 * One shard's consecutive random runs in the search for a seeded bug.
 *
 * @param bug the id of the seeded bug
 * @param from the first run number, inclusive
 * @param to the last run number, exclusive
 */
record HuntRuns(String bug, Compare compare, long seed, long from, long to) implements Cluster.Job<HuntRuns.Result> {
    private static final long serialVersionUID = 1L;

    /**
     * The shard's result.
     *
     * @param steps the length of each run, up to the one that reproduces the bug
     * @param shows whether the last run reproduced it
     */
    record Result(int[] steps, boolean shows) implements Serializable {
        private static final long serialVersionUID = 1L;
    }

    @Override
    public Result run() {
        SeededBug wanted = DesignName.named(bug);
        RandomSearch search = new RandomSearch(Presets.get(wanted.preset()), wanted.design(), compare);
        search.skipTo(from);
        int[] steps = new int[(int) (to - from)];
        for (int i = 0; i < steps.length; i++) {
            long before = search.coverage().steps();
            RandomSearch.Found found = search.next(seed, Long.MAX_VALUE);
            steps[i] = (int) (search.coverage().steps() - before);
            if (found != null && wanted.shownBy(found.divergence())) {
                return new Result(Arrays.copyOf(steps, i + 1), true);
            }
        }
        return new Result(steps, false);
    }
}
