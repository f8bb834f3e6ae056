package dev.pagetwin.checker.model.search;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.engine.WorkerPool;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A random search of several presets. Threads test the presets in turns. The runs of a preset execute in order, so the
 * coverage does not depend on scheduling.
 */
public final class ThreadedSearch {
    /** The length of a turn if the budget is in steps. */
    public static final long STEPS_PER_TURN = 20_000;

    /** Steps per preset after which a gap in coverage is no longer put down to a slow machine. */
    private static final long COVERAGE_STEPS = 50_000;

    private static final long STEPS_PER_LATE_TURN = 1_000;

    /** Short, so that the first presets also run after JIT warm-up. */
    private static final long NANOS_PER_TURN = 100_000_000;

    /** A preset without swap-out barely exercises saved tags, so it gets less time. */
    private static final int IDLE_ONE_IN = 8;

    private final List<Turn> turns = new ArrayList<>();
    private final List<PresetRow> rows = new ArrayList<>();
    private final Coverage coverage = new Coverage();
    private final long seed;
    private final int threads;
    private final Stop stop;
    private final long startNanos = System.nanoTime();

    /** The time limit in nanoseconds, or 0 if the budget is in steps. */
    private long nanos;

    private BooleanSupplier covered = () -> true;
    private @Nullable Predicate<RandomSearch.Found> wanted;
    private long extraSteps;
    private RandomSearch.@Nullable Found found;
    private volatile boolean threw;

    private static final class Turn {
        private final int index;
        private final RandomSearch search;

        /** The relative share of time. */
        private final int share;

        private long left = Long.MAX_VALUE;
        private boolean running;
        private boolean hasRun;
        private boolean late;

        Turn(Preset preset, int index, Design design, Compare compare) {
            this.index = index;
            this.search = new RandomSearch(DesignPresets.forRandomRuns(preset, design), design, compare);
            this.share = design.isStore() && !preset.swapsOut() ? 1 : IDLE_ONE_IN;
        }
    }

    /** Prepares a search of the presets, which must apply to the design. */
    public ThreadedSearch(List<Preset> presets, Design design, Compare compare, long seed, int threads, Stop stop) {
        for (int i = 0; i < presets.size(); i++) {
            turns.add(new Turn(presets.get(i), i, design, compare));
            rows.add(new PresetRow(presets.get(i).name(), 0, 0, 0));
        }
        this.seed = seed;
        this.threads = threads;
        this.stop = stop;
    }

    /** The statistics of each preset, in the order given. */
    public List<PresetRow> rows() {
        return List.copyOf(rows);
    }

    /** The coverage of all presets together. */
    public Coverage coverage() {
        return coverage;
    }

    /** Lets a timed search overrun until coverage is complete. The bound is in steps, so machine speed does not decide. */
    public void overrunUntil(BooleanSupplier covered) {
        this.covered = covered;
    }

    /** Continues past the failures that do not match. Every thread calls the predicate. */
    public void stopOnlyAt(Predicate<RandomSearch.Found> wanted) {
        this.wanted = wanted;
    }

    /** The steps that were taken after the time limit to complete coverage. */
    public long extraSteps() {
        return extraSteps;
    }

    /** Executes steps, divided evenly among the presets; returns the first divergence, or null. */
    public RandomSearch.@Nullable Found steps(long steps, Progress progress) {
        for (Turn turn : turns) {
            turn.left = steps / turns.size() + (turn.index < steps % turns.size() ? 1 : 0);
        }

        return runThreads(() -> progress.at("all presets", coverage.steps(), steps));
    }

    /** Searches for the given time, and for at least one run of each preset; returns the first divergence, or null. */
    public RandomSearch.@Nullable Found time(Duration time, Progress progress) {
        nanos = Math.max(1, time.toNanos());
        return runThreads(() -> progress.at(progressText(), elapsed(), nanos));
    }

    private String progressText() {
        return String.format(
                Locale.ROOT, "%,d steps%s", coverage.steps(), extraSteps > 0 ? ", completing coverage" : "");
    }

    private long elapsed() {
        return System.nanoTime() - startNanos;
    }

    private RandomSearch.@Nullable Found runThreads(Runnable progress) {

        progress.run();
        try (WorkerPool pool = new WorkerPool(threads)) {
            pool.run(worker -> work(progress));
        }
        return found;
    }

    // ---- worker threads

    private void work(Runnable progress) {
        try {
            for (Turn turn = claim(); turn != null; turn = claim()) {
                long start = System.nanoTime();
                RandomSearch.Found failure = search(turn);
                finish(turn, failure, System.nanoTime() - start, progress);
            }
        } catch (RuntimeException | Error e) {
            threw = true;
            throw e;
        }
    }

    private RandomSearch.@Nullable Found search(Turn turn) {
        Limit limit = limit(turn).or(stop);
        // A timed turn fits only a few runs, so each preset gets its own seed to vary the operation weights.
        long presetSeed = nanos == 0 ? seed : seed + turn.index;
        Predicate<RandomSearch.Found> filter = wanted;
        return filter == null
                ? turn.search.findClearest(presetSeed, limit, STEPS_PER_TURN)
                : turn.search.run(presetSeed, limit, Progress.NONE, filter);
    }

    private Limit limit(Turn turn) {
        if (nanos == 0) {
            return Limit.ofSteps(Math.min(STEPS_PER_TURN, turn.left));
        }
        if (turn.late) {
            return Limit.ofSteps(STEPS_PER_LATE_TURN);
        }
        return Limit.ofTime(
                Duration.ofNanos(Math.min(NANOS_PER_TURN, nanos / turns.size()) * turn.share / IDLE_ONE_IN));
    }

    /** Claims the idle preset that is furthest behind; null if there is none or the search is over. */
    private synchronized @Nullable Turn claim() {
        if (found != null || threw || stop.requested()) {
            return null;
        }
        boolean late = nanos > 0 && elapsed() >= nanos;
        boolean overrun = late && !covered.getAsBoolean();
        Turn next = turns.stream()
                .filter(turn -> !turn.running && turn.left > 0)
                .filter(turn -> !late
                        || !turn.hasRun
                        || (overrun && rows.get(turn.index).steps() < COVERAGE_STEPS))
                .min(Comparator.comparingLong(turn -> served(turn, late)))
                .orElse(null);
        if (next != null) {
            next.running = true;
            next.late = late && next.hasRun;
        }
        return next;
    }

    /** Orders the presets. With a budget in steps this is round robin, so one thread always finds the same failure. */
    private long served(Turn turn, boolean late) {
        if (nanos == 0) {
            return -turn.left;
        }
        PresetRow row = rows.get(turn.index);
        return late ? row.steps() : row.nanos() / turn.share;
    }

    private synchronized void finish(Turn turn, RandomSearch.@Nullable Found failure, long took, Runnable progress) {
        Coverage seen = turn.search.drained();
        turn.left -= seen.steps();
        turn.running = false;
        turn.hasRun = true;
        extraSteps += turn.late ? seen.steps() : 0;
        PresetRow row = rows.get(turn.index);
        rows.set(
                turn.index,
                new PresetRow(row.preset(), turn.search.runs(), row.steps() + seen.steps(), row.nanos() + took));
        coverage.add(seen);
        if (found == null) {
            found = failure;
        }
        progress.run();
    }
}
