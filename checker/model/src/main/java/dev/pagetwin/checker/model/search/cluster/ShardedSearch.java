package dev.pagetwin.checker.model.search.cluster;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.search.Coverage;
import dev.pagetwin.checker.model.search.DesignName;
import dev.pagetwin.checker.model.search.Generator;
import dev.pagetwin.checker.model.search.Limit;
import dev.pagetwin.checker.model.search.PresetRow;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sharded random differential testing over several presets. Run lengths are known in advance, so the step budget fixes
 * the order of the runs. The first diverging run in that order ends the campaign.
 */
public final class ShardedSearch {
    private static final int RUNS_PER_SHARD = 1024;

    private final Cluster cluster;
    private final DesignName design;
    private final List<Preset> presets;
    private final long seed;
    private final Coverage[] reached;
    private final long[] runCounts;
    private final long[] nanos;

    private record Run(int index, long number, int most) {}

    /** @param presets the presets, already adapted to the design */
    public ShardedSearch(Cluster cluster, DesignName design, List<Preset> presets, long seed) {
        this.cluster = cluster;
        this.design = design;
        this.presets = List.copyOf(presets);
        this.seed = seed;
        this.reached = new Coverage[presets.size()];
        this.runCounts = new long[presets.size()];
        this.nanos = new long[presets.size()];
        for (int i = 0; i < reached.length; i++) {
            reached[i] = new Coverage();
        }
    }

    /**
     * Executes {@code totalSteps} steps, divided evenly among the presets.
     *
     * @param turn the number of steps before switching presets
     * @param telling selects failures to report in preference to the first, if one follows soon after it
     * @throws IOException if the cluster fails
     */
    public RandomSearch.@Nullable Found steps(
            long totalSteps, long turn, Predicate<RandomSearch.Found> telling, Progress progress) throws IOException {
        List<Run> plan = plan(totalSteps, turn);
        int wave = Math.max(1, cluster.shards()) * RUNS_PER_SHARD;
        for (int from = 0; from < plan.size(); from += wave) {
            Run last = wave(plan.subList(from, Math.min(from + wave, plan.size())));
            progress.at("all presets", coverage().steps(), totalSteps);
            if (last != null) {
                return reproduce(last, turn, telling);
            }
        }
        return null;
    }

    /** The runs as one process would do them. */
    private List<Run> plan(long totalSteps, long turn) {
        List<Generator> generators = presets.stream().map(Generator::new).toList();
        long[] steps = new long[presets.size()];
        long[] runs = new long[presets.size()];
        List<Run> plan = new ArrayList<>();
        boolean more = true;
        while (more) {
            more = false;
            for (int i = 0; i < steps.length; i++) {
                long share = totalSteps / steps.length + (i < totalSteps % steps.length ? 1 : 0);
                long left = Math.min(turn, share - steps[i]);
                more |= left > 0;
                while (left > 0) {
                    int length = RandomSearch.length(generators.get(i), seed, runs[i]);
                    int most = (int) Math.min(length, left);
                    plan.add(new Run(i, runs[i]++, most));
                    steps[i] += most;
                    left -= most;
                }
            }
        }
        return plan;
    }

    /** Executes runs on all shards; returns the first that diverges, or null. */
    private @Nullable Run wave(List<Run> runs) throws IOException {
        List<ShardRuns> jobs = new ArrayList<>();
        List<List<Run>> parts = new ArrayList<>();
        int shards = Math.max(1, Math.min(cluster.shards(), runs.size()));
        for (int shard = 0; shard < shards; shard++) {
            List<Run> part = runs.subList(
                    (int) ((long) runs.size() * shard / shards), (int) ((long) runs.size() * (shard + 1) / shards));
            parts.add(part);
            jobs.add(new ShardRuns(
                    design,
                    presets.stream().map(Preset::name).toList(),
                    seed,
                    part.stream().mapToInt(Run::index).toArray(),
                    part.stream().mapToLong(Run::number).toArray(),
                    part.stream().mapToInt(Run::most).toArray()));
        }
        List<ShardRuns.Result> seen = cluster.run(jobs);
        for (int shard = 0; shard < shards; shard++) {
            ShardRuns.Result result = seen.get(shard);
            result.reached().forEach((index, coverage) -> reached[index].add(coverage));
            result.nanos().forEach((index, time) -> nanos[index] += time);
            List<Run> done = parts.get(shard).subList(0, result.done());
            done.forEach(run -> runCounts[run.index()]++);
            if (result.disagrees()) {
                return done.get(done.size() - 1);
            }
        }
        return null;
    }

    /** Reproduces the diverging run locally, then looks briefly for a more informative one. */
    private RandomSearch.Found reproduce(Run run, long turn, Predicate<RandomSearch.Found> telling) {
        Preset preset = presets.get(run.index());
        Design known = design.design();
        RandomSearch again = ShardRuns.search(preset.name(), known, design.compare());
        again.skipTo(run.number());
        RandomSearch.Found found = again.next(seed, run.most());
        if (found == null) {
            throw new IllegalStateException("a run that diverged on a worker does not reproduce locally");
        }
        if (telling.test(found)) {
            return found;
        }
        long before = System.nanoTime();
        RandomSearch after = ShardRuns.search(preset.name(), known, design.compare());
        after.skipTo(run.number() + 1);
        RandomSearch.Found better = after.run(seed, Limit.ofSteps(turn), Progress.NONE, telling);
        reached[run.index()].add(after.coverage());
        runCounts[run.index()] += after.runs() - run.number() - 1;
        nanos[run.index()] += System.nanoTime() - before;
        return better == null ? found : better;
    }

    /** Statistics per preset. */
    public List<PresetRow> rows() {
        List<PresetRow> rows = new ArrayList<>();
        for (int i = 0; i < reached.length; i++) {
            rows.add(new PresetRow(presets.get(i).name(), runCounts[i], reached[i].steps(), nanos[i]));
        }
        return rows;
    }

    /** The combined coverage of all presets. */
    public Coverage coverage() {
        Coverage total = new Coverage();
        for (Coverage coverage : reached) {
            total.add(coverage);
        }
        return total;
    }
}
