package dev.pagetwin.checker.search.cluster;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.search.Hunt;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A sharded search for a seeded bug. Runs execute in batches and are evaluated in order, so the result matches
 * {@link Hunt}.
 */
public final class ShardedHunt {
    private static final int FIRST_RUNS = 32;
    private static final int MAX_RUNS = 4096;

    private final Cluster cluster;
    private final long seed;

    /** Creates a search with the given random seed. */
    public ShardedHunt(Cluster cluster, long seed) {
        this.cluster = cluster;
        this.seed = seed;
    }

    /**
     * Tests the seeded bug's preset for up to {@code most} steps, and locally shrinks the first run that reproduces it.
     */
    public Hunt.Detected bug(SeededBug bug, Compare compare, long most, Progress progress) throws IOException {
        Preset preset = Presets.get(bug.preset());
        long steps = 0;
        long next = 0;
        int runs = FIRST_RUNS;
        while (steps < most) {
            for (HuntRuns.Result seen : cluster.run(wave(bug, compare, next, runs))) {
                for (int i = 0; i < seen.steps().length && steps < most; i++, next++) {
                    boolean shows = seen.shows() && i == seen.steps().length - 1;
                    if (shows && seen.steps()[i] <= most - steps) {
                        return new Hunt(seed)
                                .caught(
                                        bug,
                                        compare,
                                        preset,
                                        steps + seen.steps()[i],
                                        again(bug, compare, preset, next));
                    }
                    steps += Math.min(seen.steps()[i], most - steps);
                }
            }
            progress.at(preset.name(), steps, most);
            runs = Math.min(2 * runs, MAX_RUNS);
        }
        return new Hunt(seed).caught(bug, compare, preset, steps, null);
    }

    private List<HuntRuns> wave(SeededBug bug, Compare compare, long first, int runs) {
        List<HuntRuns> wave = new ArrayList<>();
        for (long shard = 0; shard < cluster.shards(); shard++) {
            long from = first + shard * runs;
            wave.add(new HuntRuns(bug.id(), compare, seed, from, from + runs));
        }
        return wave;
    }

    /** Repeats the reproducing run locally. */
    private RandomSearch.@Nullable Found again(SeededBug bug, Compare compare, Preset preset, long run) {
        RandomSearch search = new RandomSearch(preset, bug.design(), compare);
        search.skipTo(run);
        return search.next(seed, Long.MAX_VALUE);
    }
}
