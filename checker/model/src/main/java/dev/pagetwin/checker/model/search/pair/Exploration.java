package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.checker.model.engine.Model;
import dev.pagetwin.checker.model.engine.Options;
import dev.pagetwin.checker.model.engine.Search;
import dev.pagetwin.checker.model.engine.SearchResult;
import dev.pagetwin.checker.model.engine.ShortestTrace;
import dev.pagetwin.spec.op.Op;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the exhaustive search for a {@link Question}. */
public final class Exploration {
    private Exploration() {}

    /** A search back end, local or distributed. */
    @FunctionalInterface
    public interface Searcher {
        /**
         * Searches as {@link Search} does.
         *
         * @throws IOException if the search's spill files or its cluster fail
         */
        SearchResult search(Model model, Options options) throws IOException;
    }

    /**
     * Explores until all states are visited, a matching failure is found or a limit is reached.
     *
     * @throws IOException if the back end fails
     */
    public static ExplorationResult of(Question question, Options options) throws IOException {
        return of(question, options, (model, watched) -> new Search(model, watched).run());
    }

    /**
     * Explores using the given back end.
     *
     * @throws IOException if the search's spill files or its cluster fail
     */
    public static ExplorationResult of(Question question, Options options, Searcher searcher) throws IOException {
        long startNanos = System.nanoTime();
        AtomicLong max = new AtomicLong();
        PairModel model = new PairModel(question);
        Options watched = options.withObserver(progress -> {
            max.accumulateAndGet(progress.memory(), Math::max);
            options.observer().at(progress);
        });
        SearchResult outcome = searcher.search(model, watched);
        return new ExplorationResult(
                question, outcome, failing(model, outcome), max.get(), System.nanoTime() - startNanos);
    }

    private static @Nullable List<Op> failing(PairModel model, SearchResult outcome) {
        SearchResult.Violation violation = outcome.violation();
        if (violation == null) {
            return null;
        }
        List<ShortestTrace.Step> steps = violation.trace().steps();
        return steps.stream().map(step -> model.op(step.action())).toList();
    }
}
