package dev.pagetwin.checker.engine;

import java.io.IOException;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Breadth-first search of all reachable states of a {@link Model}. */
public final class Search {
    private static final long LARGEST_EXCHANGE = 32L << 20;

    private final Model model;
    private final Options options;
    private final Exchange exchange;
    private final StateSpace space;
    private final Violations violations;
    private final long started = System.nanoTime();
    private long resumedFrom;

    /** A search within this process. */
    public Search(Model model, Options options) {
        if (model.payloadWords() == 0 && model.keys() != Model.Keys.EXACT) {
            throw new IllegalArgumentException("a model with fingerprint keys must carry payloads");
        }
        if (model.actions().size() > Model.MAX_ACTIONS) {
            throw new IllegalArgumentException("more than " + Model.MAX_ACTIONS + " actions");
        }
        this.model = model;
        this.options = options;
        this.violations = new Violations(options.stop());
        this.exchange = new Exchange(model, exchangeBytes(options));
        this.space = new StateSpace(model, options, exchange, options.memory() - exchangeBytes(options));
    }

    private static long exchangeBytes(Options options) {
        return Math.min(LARGEST_EXCHANGE, options.memory() / 8);
    }

    /**
     * Runs until all states are visited, a property is violated, memory and disk are full, or the search is cancelled.
     * Call only once.
     *
     * @throws CheckpointException if there is no usable checkpoint to resume from
     * @throws IOException if saved data cannot be read back
     */
    public SearchResult run() throws IOException {
        boolean keep = false;
        try (WorkerPool pool = new WorkerPool(options.workers())) {
            space.open();
            SearchResult outcome = run(pool);
            keep = outcome.status() == SearchResult.Status.INCOMPLETE;
            return outcome;
        } catch (RuntimeException e) {
            if (options.resume()) {
                throw resumeFailure(e);
            }
            throw e;
        } finally {
            space.close(keep);
        }
    }

    /**
     * Wraps a failure after resume: well-formed but unreachable states, or wrong parent links, can cause any exception.
     */
    private CheckpointException resumeFailure(RuntimeException e) {
        return new CheckpointException(
                "the search that was resumed from " + options.checkpoint() + " cannot continue ("
                        + e.getClass().getSimpleName()
                        + "): the checkpoint was modified, or pagetwin has a bug; search from "
                        + "the start to find out which",
                e);
    }

    private SearchResult run(WorkerPool pool) throws IOException {
        LevelRounds rounds = new LevelRounds(model, space, exchange, pool, violations, options);
        Totals totals = space.totals();
        resumedFrom = totals.distinct();
        try {
            if (totals.depth() < 0) {
                rounds.initial();
                space.finishLevel(pool);
                space.boundary(false);
            }
            report(rounds);
            boolean more = space.frontier() > 0;
            while (more) {
                rounds.level(() -> report(rounds));
                int depth = totals.depth();
                if (!violations.isStopped()) {
                    more = space.finishLevel(pool) > 0;
                    rounds.collect();
                }
                SearchResult.Violation bad = new Tracer(model, space::origin).violation(violations, depth);
                if (bad != null) {
                    return outcome(SearchResult.Status.VIOLATED, bad, null);
                }
                space.boundary(!more);
            }
            return outcome(SearchResult.Status.EXHAUSTED, null, null);
        } catch (StopException e) {
            space.keep();
            return outcome(SearchResult.Status.INCOMPLETE, null, String.valueOf(e.getMessage()));
        } catch (LimitException e) {
            return outcome(SearchResult.Status.INCOMPLETE, null, String.valueOf(e.getMessage()));
        } catch (OutOfMemoryError e) {
            return outcome(
                    SearchResult.Status.INCOMPLETE,
                    null,
                    "the heap of " + (Runtime.getRuntime().maxMemory() >> 20) + " MiB is full, expected a larger heap");
        }
    }

    private SearchResult outcome(
            SearchResult.Status status, SearchResult.@Nullable Violation violation, @Nullable String reason) {
        return SearchResult.of(
                model,
                space.totals(),
                status,
                violation,
                reason,
                status == SearchResult.Status.INCOMPLETE || options.checkpoint() != null ? space.resumable() : null);
    }

    private void report(LevelRounds rounds) {
        if (options.observer() == ProgressListener.NONE) {
            return;
        }
        Totals totals = space.totals();
        long distinct = totals.distinct() + rounds.candidates();
        double seconds = (System.nanoTime() - started) / 1e9;
        options.observer()
                .at(new SearchProgress(
                        totals.depth(),
                        rounds.queue(),
                        distinct,
                        (distinct - resumedFrom) / seconds,
                        space.memory(),
                        space.disk(),
                        Forecast.left(totals.levels())));
    }
}
