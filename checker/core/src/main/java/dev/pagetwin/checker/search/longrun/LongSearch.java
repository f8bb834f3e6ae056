package dev.pagetwin.checker.search.longrun;

import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Limit;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Continues a {@link LongRun}. Threads test the presets in time slices, and progress is saved every minute. Only
 * finished slices count and each preset's runs execute in order, so the saved state always covers a prefix of the runs,
 * regardless of scheduling.
 */
public final class LongSearch {
    private static final long STEPS_PER_TURN = 20_000;
    private static final long STEPS_PER_LATE_TURN = 1_000;
    private static final Duration TURN_TIME = Duration.ofMillis(500);
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);
    private static final Duration UNTIL_SAVED = Duration.ofMinutes(1);

    private final List<Turn> turns = new ArrayList<>();
    private final LongRun run;
    private final int threads;
    private final Stop stop;
    private boolean timed;
    private long ends;
    private BooleanSupplier covered = () -> true;
    private long coverageSteps;
    private long extraSteps;
    private @Nullable Stopped stopped;

    /** The first diverging run and its preset. */
    public record Stopped(Preset preset, RandomSearch.Found found) {}

    /** Persists the search's progress. */
    public interface Saver {
        /** Saves the complete state. */
        void save(LongRun run) throws IOException;
    }

    private static final class Turn {
        private final Preset preset;
        private final int place;
        private final RandomSearch search;
        private long left = Long.MAX_VALUE;
        private boolean taken;
        private boolean late;

        Turn(Preset preset, int place, Design design, long runs) {
            this.preset = preset;
            this.place = place;
            this.search = new RandomSearch(preset, design, Compare.STATE);
            search.skipTo(runs);
        }
    }

    /** @param presets the presets of {@code run}, in the same order and adapted to the design */
    public LongSearch(List<Preset> presets, Design design, LongRun run, int threads, Stop stop) {
        for (int i = 0; i < presets.size(); i++) {
            turns.add(new Turn(presets.get(i), i, design, run.rows().get(i).runs()));
        }
        this.run = run;
        this.threads = threads;
        this.stop = stop;
    }

    /** Lets a timed search overrun until coverage is complete or every preset has run {@code steps} steps. */
    public void overrunUntil(BooleanSupplier covered, long steps) {
        this.covered = covered;
        this.coverageSteps = steps;
    }

    /** The steps of slices that began after the time limit. */
    public long extraSteps() {
        return extraSteps;
    }

    /** Executes more steps, divided evenly among the presets; returns the first divergence, or null. */
    public @Nullable Stopped steps(long steps, Progress progress, Saver saver) throws IOException {
        for (Turn turn : turns) {
            turn.left = steps / turns.size() + (turn.place < steps % turns.size() ? 1 : 0);
        }
        long before = run.coverage().steps();
        return all(
                () -> {
                    synchronized (run) {
                        progress.at("all presets", run.coverage().steps() - before, steps);
                    }
                },
                saver);
    }

    /** Continues for the given time, divided evenly among the presets; returns the first divergence, or null. */
    public @Nullable Stopped time(Duration time, Progress progress, Saver saver) throws IOException {
        long begun = System.nanoTime();
        timed = true;
        ends = begun + time.toNanos();
        return all(
                () -> {
                    synchronized (run) {
                        String what = String.format(
                                Locale.ROOT, "%,d steps", run.coverage().steps());
                        progress.at(what, System.nanoTime() - begun, time.toNanos());
                    }
                },
                saver);
    }

    private @Nullable Stopped all(Runnable progress, Saver saver) throws IOException {
        long begun = System.nanoTime();
        synchronized (run) {
            run.sessionBegins(heap());
        }
        ExecutorService workers = Executors.newFixedThreadPool(threads);
        try {
            List<Future<?>> working = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                working.add(workers.submit(this::work));
            }
            long saved = begun;
            for (Future<?> one : working) {
                while (!isOver(one)) {
                    progress.run();
                    if (System.nanoTime() - saved >= UNTIL_SAVED.toNanos()) {
                        save(begun, saver);
                        saved = System.nanoTime();
                    }
                }
            }
        } finally {
            workers.shutdown();
            save(begun, saver);
        }
        return stopped;
    }

    /** Waits briefly for a worker; returns whether it has finished. */
    private static boolean isOver(Future<?> worker) {
        try {
            worker.get(PROGRESS_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } catch (ExecutionException e) {
            Unsupported.rethrow(e.getCause());
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(e.getCause());
        }
    }

    private void save(long begun, Saver saver) throws IOException {
        synchronized (run) {
            run.updateSession(System.nanoTime() - begun, heap());
            saver.save(run);
        }
    }

    /** Heap use in bytes after garbage collection. */
    private static long heap() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    // ---- worker threads

    private void work() {
        Turn turn = take();
        while (turn != null) {
            long begun = System.nanoTime();
            Limit limit = Limit.ofTime(TURN_TIME)
                    .orSteps(Math.min(turn.late ? STEPS_PER_LATE_TURN : STEPS_PER_TURN, turn.left))
                    .or(stop);
            RandomSearch.Found found = turn.search.findClearest(run.seed(), limit, Progress.NONE, STEPS_PER_TURN);
            give(turn, found, System.nanoTime() - begun);
            turn = take();
        }
    }

    /** Claims the idle preset with the least run time; null if there is none or the search is over. */
    private @Nullable Turn take() {
        synchronized (run) {
            boolean late = timed && System.nanoTime() - ends >= 0;
            if (stopped != null || stop.requested() || (late && covered.getAsBoolean())) {
                return null;
            }
            Turn least = null;
            for (Turn turn : turns) {
                boolean waits = !turn.taken
                        && turn.left > 0
                        && (!late || run.row(turn.place).steps() < coverageSteps);
                if (waits
                        && (least == null
                                || run.row(turn.place).nanos()
                                        < run.row(least.place).nanos())) {
                    least = turn;
                }
            }
            if (least != null) {
                least.taken = true;
                least.late = late;
            }
            return least;
        }
    }

    private void give(Turn turn, RandomSearch.@Nullable Found found, long nanos) {
        synchronized (run) {
            Coverage seen = turn.search.drained();
            turn.left -= seen.steps();
            extraSteps += turn.late ? seen.steps() : 0;
            turn.taken = false;
            run.add(turn.place, turn.search.runs(), nanos, seen);
            if (found != null && stopped == null) {
                stopped = new Stopped(turn.preset, found);
            }
        }
    }
}
