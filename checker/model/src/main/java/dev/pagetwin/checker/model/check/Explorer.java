package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.ShortestRunProof;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.explore.engine.SearchProgress;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.io.IOException;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs one exhaustive search, on threads or on a cluster, and shows its progress. */
public record Explorer(Options options) {
    /** @throws BadInput if it cannot */
    static void requireSnapshots(Design design, Preset preset) {
        try {
            design.boot(preset.bounds()).snapshot();
        } catch (RuntimeException | LinkageError e) {
            // If the cause is Unsupported (a limit of pagetwin), rethrow it. Anything else is a fault of the design.
            Unsupported.rethrow(e);
            throw new BadInput("design " + design.name() + ": does not boot or save its state in " + preset.name()
                    + ", " + ThrowSites.describe(e));
        }
    }

    ExplorationResult explore(
            ExplorationSettings settings,
            PairModelSource modelSource,
            SearchCluster cluster,
            Progress reporter,
            Throughput throughput) {
        return explore(settings, Options.defaults(), reporter, throughput, (model, optionsWithObserver) -> {
            String workersModel = modelSource.model().name();
            if (!workersModel.equals(model.name())) {
                throw new IllegalStateException("the workers would search " + workersModel + ", not " + model.name());
            }
            return cluster.explore(modelSource, optionsWithObserver.observer());
        });
    }

    ExplorationResult explore(ExplorationSettings settings, Stop stop, Progress reporter, Throughput throughput) {
        Exploration.Searcher<IOException> onThreads =
                (model, optionsWithObserver) -> new Search(model, optionsWithObserver).run();
        return explore(settings, options.withStop(stop), reporter, throughput, onThreads);
    }

    private static ExplorationResult explore(
            ExplorationSettings settings,
            Options options,
            Progress reporter,
            Throughput throughput,
            Exploration.Searcher<IOException> searcher) {
        String name = settings.preset().name();
        throughput.recordSample(name, 0);
        Options optionsWithObserver = options.withObserver(progress -> {
            throughput.recordSample(name, progress.distinct());
            showProgress(name, progress, reporter);
        });
        try {
            return Exploration.run(settings, optionsWithObserver, searcher);
        } catch (IllegalArgumentException e) {
            throw new BadInput("--preset " + name + ": " + e.getMessage());
        } catch (IOException e) {
            throw new BadInput("--preset " + name + ": cannot continue, " + Output.reason(e));
        }
    }

    public static void showProgress(String name, SearchProgress progress, Progress reporter) {
        // left() is negative until the search can make an estimate.
        String left = progress.left() < 0 ? "" : String.format(Locale.ROOT, ", about %,d left", progress.left());
        String status = String.format(
                Locale.ROOT,
                "%s, depth %d, %,d states, %,.0f/s%s",
                name,
                progress.depth(),
                progress.distinct(),
                progress.statesPerSecond(),
                left);
        long estimatedTotal = progress.left() < 0 ? 0 : progress.distinct() + progress.queue() + progress.left();
        reporter.at(status, progress.distinct(), estimatedTotal);
    }

    /**
     * Returns null if a limit ended the search.
     *
     * @throws BadInput if the file needs something that an exhaustive search does not support
     */
    @Nullable
    Counterexample findShortestCounterexample(CexFile file, Design design, RunContext context) {
        Counterexample cex = file.counterexample();
        if (cex.compare() == Compare.RESULTS) {
            throw new BadInput(file.name() + ": --exhaustive compares states, and this file compares "
                    + Output.lowerCaseName(cex.compare()));
        }
        if (cex.ops().stream().map(Raced::withoutRace).anyMatch(Bulk.class::isInstance)) {
            throw new BadInput(file.name() + ": has a bulk step, which --exhaustive does not search");
        }
        if (cex.ops().stream().anyMatch(Raced::hasLockRace)) {
            throw new BadInput(file.name() + ": has race=lock, which --exhaustive does not search");
        }
        // Search breadth first for the same failure in fewer steps. If there is no such run, the file is the shortest.
        ShortestRunProof proof = new ShortestRunProof(cex, design);
        ExplorationSettings settings = proof.searchForShorterRun();
        requireSnapshots(design, settings.preset());
        ExplorationResult answer = explore(settings, context.stop(), context.progress(), new Throughput());
        boolean isConclusive =
                answer.failingSteps() != null || answer.outcome().status() == SearchResult.Status.EXHAUSTED;
        return isConclusive ? proof.shortestCounterexample(answer) : null;
    }
}
