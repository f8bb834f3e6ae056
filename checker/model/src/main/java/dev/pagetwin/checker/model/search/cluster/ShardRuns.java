package dev.pagetwin.checker.model.search.cluster;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.search.Coverage;
import dev.pagetwin.checker.model.search.DesignName;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.Serializable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One shard's runs in a {@link ShardedSearch}, in order.
 *
 * @param presets the preset names
 * @param indices each run's index into {@code presets}
 * @param runs each run's number within its preset
 * @param most each run's step limit
 */
record ShardRuns(DesignName design, List<String> presets, long seed, int[] indices, long[] runs, int[] most)
        implements Cluster.Job<ShardRuns.Result> {
    private static final long serialVersionUID = 1L;

    /**
     * The shard's result.
     *
     * @param done the number of runs executed, up to the first divergence
     * @param disagrees whether the last of them diverged
     * @param reached coverage by preset index
     * @param nanos elapsed nanoseconds by preset index
     */
    record Result(int done, boolean disagrees, Map<Integer, Coverage> reached, Map<Integer, Long> nanos)
            implements Serializable {
        private static final long serialVersionUID = 1L;
    }

    static RandomSearch search(String preset, Design design, Compare compare) {
        Preset named = Presets.get(preset);
        return new RandomSearch(DesignPresets.forRandomRuns(named, design), design, compare);
    }

    @Override
    public Result run() {
        Design known = design.design();
        Map<Integer, RandomSearch> searches = new HashMap<>();
        Map<Integer, Long> nanos = new TreeMap<>();
        int done = 0;
        boolean disagrees = false;
        while (done < indices.length && !disagrees) {
            int index = indices[done];
            long startNanos = System.nanoTime();
            RandomSearch search = searches.computeIfAbsent(index, p -> search(presets.get(p), known, design.compare()));
            search.skipTo(runs[done]);
            disagrees = search.next(seed, most[done]) != null;
            nanos.merge(index, System.nanoTime() - startNanos, Long::sum);
            done++;
        }
        Map<Integer, Coverage> reached = new TreeMap<>();
        searches.forEach((index, search) -> reached.put(index, search.coverage()));
        return new Result(done, disagrees, reached, nanos);
    }
}
