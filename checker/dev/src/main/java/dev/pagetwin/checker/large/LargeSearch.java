package dev.pagetwin.checker.large;

import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Generator;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.checker.twin.Divergence;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Random differential testing in a full-size simulated kernel. A small part, the window, is compared with the
 * specification while a background workload uses the rest. Each round has its own kernel, window placement and
 * workload. Its result depends only on the seed and the round number.
 */
public final class LargeSearch {
    private final Plan plan;
    private final Design design;
    private final long seed;

    /**
     * Test parameters.
     *
     * @param preset the operations and the size of the window (the part compared with the specification)
     * @param size the size of the kernel
     * @param tagged whether to favour {@code PROT_MTE} VMAs
     * @param steps the total number of steps
     * @param round steps per round
     * @param callEvery steps between background calls
     * @param compareEvery steps between full comparisons of the window
     * @param kernelEvery steps between checks of the whole kernel, which is also checked after each round
     */
    public record Plan(
            Preset preset,
            KernelSize size,
            boolean tagged,
            long steps,
            long round,
            long callEvery,
            long compareEvery,
            long kernelEvery) {
        long rounds() {
            return (steps + round - 1) / round;
        }

        long stepsOf(long number) {
            return Math.min(round, steps - number * round);
        }
    }

    /**
     * The combined result of all rounds.
     *
     * @param calls background call counts by name
     * @param pages the average number of background pages per round
     * @param verified the number of background page checks
     * @param compared the number of full comparisons with the specification
     * @param kernels the number of whole-kernel checks
     * @param stepNanos nanoseconds spent on steps, summed over threads
     * @param rounds the number of rounds started
     * @param round the number of the diverging round, or -1
     * @param divergence its divergence, or null
     */
    public record Found(
            Coverage coverage,
            Map<String, Long> calls,
            long pages,
            long verified,
            long compared,
            long kernels,
            long stepNanos,
            long rounds,
            long round,
            @Nullable Divergence divergence) {}

    public LargeSearch(Plan plan, Design design, long seed) {
        this.plan = plan;
        this.design = design;
        this.seed = seed;
    }

    /**
     * Runs the rounds in parallel until one diverges or the search is cancelled. Reports the lowest-numbered diverging
     * round.
     */
    public Found run(int threads, Progress progress, Stop stop) throws InterruptedException {
        LargeRun.Draw draw = new LargeRun.Draw(
                new Generator(without(plan.preset()), plan.tagged()), new Generator(plan.preset(), plan.tagged()));
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        AtomicBoolean over = new AtomicBoolean();
        Stop ends = () -> over.get() || stop.requested();
        AtomicLong done = new AtomicLong();
        List<Future<LargeRun.@Nullable RoundResult>> rounds = new ArrayList<>();
        try {
            for (long i = 0; i < plan.rounds(); i++) {
                long number = i;
                rounds.add(
                        pool.submit(() -> ends.requested() ? null : round(draw, number, over, done, progress, stop)));
            }
            return found(rounds);
        } finally {
            pool.shutdownNow();
        }
    }

    /** Disables soft offline, which removes page frames permanently and would soon use up a small preset. */
    private static Preset without(Preset preset) {
        Set<String> frozen = new HashSet<>(preset.frozen());
        frozen.add("soft-offline");
        return new Preset(preset.name(), preset.theme(), preset.bounds(), preset.paths(), frozen);
    }

    private LargeRun.RoundResult round(
            LargeRun.Draw draw, long number, AtomicBoolean over, AtomicLong done, Progress progress, Stop stop) {
        long[] reported = {0};
        LargeRun.RoundResult result = new LargeRun(plan, draw, design)
                .run(
                        seed * 1_000_003L + number,
                        plan.stepsOf(number),
                        steps -> {
                            long all = done.addAndGet(steps - reported[0]);
                            reported[0] = steps;
                            synchronized (this) {
                                progress.at(String.format(Locale.ROOT, "%,d steps", all), all, plan.steps());
                            }
                        },
                        stop);
        if (result.divergence() != null) {
            over.set(true);
        }
        return result;
    }

    private static Found found(List<Future<LargeRun.@Nullable RoundResult>> rounds) throws InterruptedException {
        Coverage coverage = new Coverage();
        Map<String, Long> calls = new TreeMap<>();
        long[] sums = new long[5];
        int begun = 0;
        for (int i = 0; i < rounds.size(); i++) {
            LargeRun.RoundResult result = got(rounds.get(i));
            if (result == null) {
                continue;
            }
            begun++;
            coverage.add(result.coverage());
            result.calls().forEach((call, n) -> calls.merge(call, n, Long::sum));
            sums[0] += result.pages();
            sums[1] += result.verified();
            sums[2] += result.compared();
            sums[3] += result.kernels();
            sums[4] += result.nanos();
            if (result.divergence() != null) {
                return found(coverage, calls, sums, begun, i, result.divergence());
            }
        }
        return found(coverage, calls, sums, begun, -1, null);
    }

    private static Found found(
            Coverage coverage,
            Map<String, Long> calls,
            long[] sums,
            int rounds,
            long round,
            @Nullable Divergence divergence) {
        return new Found(
                coverage,
                calls,
                sums[0] / Math.max(rounds, 1),
                sums[1],
                sums[2],
                sums[3],
                sums[4],
                rounds,
                round,
                divergence);
    }

    private static LargeRun.@Nullable RoundResult got(Future<LargeRun.@Nullable RoundResult> round)
            throws InterruptedException {
        try {
            return round.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof OutOfMemoryError full) {
                throw full;
            }
            throw new IllegalStateException("a round has failed: " + e.getCause(), e);
        }
    }
}
