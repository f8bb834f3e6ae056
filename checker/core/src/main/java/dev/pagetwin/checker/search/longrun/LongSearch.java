package dev.pagetwin.checker.search.longrun;

import dev.pagetwin.checker.engine.WorkerPool;
import dev.pagetwin.checker.search.Coverage;
import dev.pagetwin.checker.search.Limit;
import dev.pagetwin.checker.search.PresetRow;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.twin.Compare;
import dev.pagetwin.checker.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One session of a {@link LongRun}. Threads test the presets in turns, and progress is saved every minute. Only
 * finished turns count and each preset's runs execute in order, so the saved state always covers a prefix of the runs,
 * regardless of scheduling.
 */
public final class LongSearch {
    /** The length of a turn if the budget is in steps. */
    public static final long STEPS_PER_TURN = 20_000;

    /** Steps per preset after which a gap in coverage is no longer put down to a slow machine. */
    private static final long COVERAGE_STEPS = 50_000;

    private static final long STEPS_PER_LATE_TURN = 1_000;

    /** Short, so that the first presets also run after JIT warm-up. */
    private static final long NANOS_PER_TURN = 100_000_000;

    /** A preset without swap-out barely exercises saved tags, so it gets less time. */
    private static final int IDLE_ONE_IN = 8;

    private static final Duration UNTIL_SAVED = Duration.ofMinutes(1);

    private final List<Turn> turns = new ArrayList<>();
    private final LongRun run;
    private final int threads;
    private final Stop stop;
    private final long begun = System.nanoTime();
    private long saved = begun;

    /** The time limit in nanoseconds, or 0 if the budget is in steps. */
    private long nanos;

    private BooleanSupplier covered = () -> true;
    private @Nullable Predicate<RandomSearch.Found> wanted;
    private long extraSteps;
    private RandomSearch.@Nullable Found found;
    private volatile boolean threw;

    /** Persists the search's progress. */
    public interface Saver {
        /** For a search that cannot be resumed. */
        Saver NONE = run -> {};

        /** Saves the complete state. */
        void save(LongRun run) throws IOException;
    }

    private static final class Turn {
        private final int index;
        private final RandomSearch search;

        /** The relative share of time. */
        private final int share;

        private long left = Long.MAX_VALUE;
        private boolean running;
        private boolean hasRun;
        private boolean late;

        Turn(Preset preset, int index, Design design, long runs) {
            this.index = index;
            this.search = new RandomSearch(preset, design, Compare.STATE);
            this.share = design.isStore() && !preset.swapsOut() ? 1 : IDLE_ONE_IN;
            search.skipTo(runs);
        }
    }

    /** @param presets the presets of {@code run}, in the same order and adapted to the design */
    public LongSearch(List<Preset> presets, Design design, LongRun run, int threads, Stop stop) {
        for (int i = 0; i < presets.size(); i++) {
            turns.add(new Turn(presets.get(i), i, design, run.row(i).runs()));
        }
        this.run = run;
        this.threads = threads;
        this.stop = stop;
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

    /** Executes more steps, divided evenly among the presets; returns the first divergence, or null. */
    public RandomSearch.@Nullable Found steps(long steps, Progress progress, Saver saver) throws IOException {
        for (Turn turn : turns) {
            turn.left = steps / turns.size() + (turn.index < steps % turns.size() ? 1 : 0);
        }
        long before = run.coverage().steps();
        return session(() -> progress.at("all presets", run.coverage().steps() - before, steps), saver);
    }

    /** Continues for the given time, and for at least one run of each preset; returns the first divergence, or null. */
    public RandomSearch.@Nullable Found time(Duration time, Progress progress, Saver saver) throws IOException {
        nanos = Math.max(1, time.toNanos());
        return session(() -> progress.at(progressText(), elapsed(), nanos), saver);
    }

    private String progressText() {
        return String.format(
                Locale.ROOT, "%,d steps%s", run.coverage().steps(), extraSteps > 0 ? ", completing coverage" : "");
    }

    private long elapsed() {
        return System.nanoTime() - begun;
    }

    private RandomSearch.@Nullable Found session(Runnable progress, Saver saver) throws IOException {
        run.sessionBegins(heap(saver));
        progress.run();
        try (WorkerPool pool = new WorkerPool(threads)) {
            pool.run(threads, worker -> work(progress, saver));
        } finally {
            save(saver);
        }
        return found;
    }

    private synchronized void save(Saver saver) throws IOException {
        run.updateSession(elapsed(), heap(saver));
        saver.save(run);
        saved = System.nanoTime();
    }

    /** Heap use in bytes after garbage collection. Only a saved run reports it. */
    private static long heap(Saver saver) {
        if (saver == Saver.NONE) {
            return 0;
        }
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    // ---- worker threads

    private void work(Runnable progress, Saver saver) throws IOException {
        try {
            for (Turn turn = claim(); turn != null; turn = claim()) {
                long start = System.nanoTime();
                RandomSearch.Found failure = search(turn);
                finish(turn, failure, System.nanoTime() - start, progress, saver);
            }
        } catch (IOException | RuntimeException | Error e) {
            threw = true;
            throw e;
        }
    }

    private RandomSearch.@Nullable Found search(Turn turn) {
        Limit limit = limit(turn).or(stop);
        // A timed turn fits only a few runs, so each preset gets its own seed to vary the operation weights.
        long seed = nanos == 0 ? run.seed() : run.seed() + turn.index;
        Predicate<RandomSearch.Found> only = wanted;
        return only == null
                ? turn.search.findClearest(seed, limit, STEPS_PER_TURN)
                : turn.search.run(seed, limit, Progress.NONE, only);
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
                .filter(turn ->
                        !late || !turn.hasRun || (overrun && run.row(turn.index).steps() < COVERAGE_STEPS))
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
        PresetRow row = run.row(turn.index);
        return late ? row.steps() : row.nanos() / turn.share;
    }

    private synchronized void finish(
            Turn turn, RandomSearch.@Nullable Found failure, long took, Runnable progress, Saver saver)
            throws IOException {
        Coverage seen = turn.search.drained();
        turn.left -= seen.steps();
        turn.running = false;
        turn.hasRun = true;
        extraSteps += turn.late ? seen.steps() : 0;
        run.add(turn.index, turn.search.runs(), took, seen);
        if (found == null) {
            found = failure;
        }
        progress.run();
        if (System.nanoTime() - saved >= UNTIL_SAVED.toNanos()) {
            save(saver);
        }
    }
}
