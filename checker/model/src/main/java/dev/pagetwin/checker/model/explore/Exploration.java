package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.TraceNotRepeated;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs an exhaustive search of the specification, alone or side by side with a design. */
public final class Exploration {
    private Exploration() {}

    /** A back end, in this process or on a cluster. */
    @FunctionalInterface
    public interface Searcher<E extends Exception> {
        /** @throws E if the cluster fails */
        SearchResult search(Model model, Options options) throws E;
    }

    /** Aborts a search that skips the invariants once the design leaves the specification, to start again with them. */
    static final class DesignDiffers extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    public static ExplorationResult run(ExplorationSettings settings, Options options) {
        return run(settings, options, (model, searchOptions) -> new Search(model, searchOptions).run());
    }

    /** @throws E if the back end's cluster fails */
    public static <E extends Exception> ExplorationResult run(
            ExplorationSettings settings, Options options, Searcher<E> searcher) throws E {
        long startNanos = System.nanoTime();
        AtomicLong peakBytes = new AtomicLong();
        PairModel model = new PairModel(settings);
        Options optionsWithPeakTracking = options.withObserver(progress -> {
            peakBytes.accumulateAndGet(progress.memory(), Math::max);
            options.observer().at(progress);
        });
        SearchResult outcome;
        try {
            outcome = searcher.search(model, optionsWithPeakTracking);
        } catch (DesignDiffers differs) {
            return run(settings.withTrustInSpecification(false), options, searcher);
        } catch (TraceNotRepeated e) {
            // The failing steps behaved differently when they were taken again, so the design is not deterministic.
            Design design = settings.design();
            throw design == null ? e : design.exceptionForUnrepeatedFailure();
        }
        return new ExplorationResult(
                settings, outcome, failingSteps(model, outcome), peakBytes.get(), System.nanoTime() - startNanos);
    }

    private static @Nullable List<Op> failingSteps(PairModel model, SearchResult outcome) {
        SearchResult.Violation violation = outcome.violation();
        if (violation == null) {
            return null;
        }
        return model.steps(violation.trace());
    }
}
