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

/**
 * Runs one exhaustive search, on threads or on a cluster, and shows its progress. The {@link ExplorationSettings}
 * describe the search: the preset (machine configuration), the design and the limits.
 *
 * @param options the settings of a search on threads
 */
public record Explorer(Options options) {
    /**
     * Checks that the design boots and can take a snapshot of its state, which an exhaustive search needs.
     *
     * @throws BadInput if it cannot
     */
    static void requireSnapshots(Design design, Preset preset) {
        try {
            design.boot(preset.bounds()).snapshot();
        } catch (RuntimeException | LinkageError e) {
            // If the cause is a limit of pagetwin, pass that on. Anything else is a fault of the design.
            Unsupported.rethrow(e);
            throw new BadInput("design " + design.name() + ": does not boot or save its state in " + preset.name()
                    + ", " + ThrowSites.describe(e));
        }
    }

    /** Searches on a cluster. {@code modelSource} must describe the same model as {@code question}. */
    ExplorationResult explore(
            ExplorationSettings question,
            PairModelSource modelSource,
            SearchCluster cluster,
            Progress reporter,
            Throughput throughput) {
        return explore(question, Options.defaults(), reporter, throughput, (model, watched) -> {
            String remote = modelSource.model().name();
            if (!remote.equals(model.name())) {
                throw new IllegalStateException("the workers would search " + remote + ", not " + model.name());
            }
            return cluster.explore(modelSource, watched.observer());
        });
    }

    /** Searches on threads. */
    ExplorationResult explore(ExplorationSettings question, Stop stop, Progress reporter, Throughput throughput) {
        Options local = options.withStop(stop);
        return explore(question, local, reporter, throughput, (model, watched) -> new Search(model, watched).run());
    }

    private static ExplorationResult explore(
            ExplorationSettings question,
            Options options,
            Progress reporter,
            Throughput throughput,
            Exploration.Searcher<IOException> searcher) {
        String name = question.preset().name();
        throughput.recordSample(name, 0);
        Options watched = options.withObserver(progress -> {
            throughput.recordSample(name, progress.distinct());
            showProgress(name, progress, reporter);
        });
        try {
            return Exploration.run(question, watched, searcher);
        } catch (IllegalArgumentException e) {
            throw new BadInput("--preset " + name + ": " + e.getMessage());
        } catch (IOException e) {
            throw new BadInput("--preset " + name + ": cannot continue, " + Output.reason(e));
        }
    }

    /** Reports the progress of a search. */
    public static void showProgress(String name, SearchProgress progress, Progress reporter) {
        // The estimate of the states left is negative until the search can make an estimate.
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

    /** The shortest counterexample with the same failure, or null if a limit ended the search. */
    @Nullable
    Counterexample findShortestCounterexample(CexFile file, Design design, RunContext context) {
        Counterexample cex = file.counterexample();
        if (cex.compare() == Compare.RESULTS) {
            throw new BadInput(file.name() + ": --exhaustive compares states, and this file compares "
                    + Output.lowerCaseName(cex.compare()));
        }
        if (cex.ops().stream().map(Raced::without).anyMatch(Bulk.class::isInstance)) {
            throw new BadInput(file.name() + ": has a bulk step, which --exhaustive does not search");
        }
        if (cex.ops().stream().anyMatch(Raced::hasLockRace)) {
            throw new BadInput(file.name() + ": has race=lock, which --exhaustive does not search");
        }
        // The proof is a breadth-first search for the same failure in fewer steps.
        ShortestRunProof proof = new ShortestRunProof(cex, design);
        ExplorationSettings question = proof.searchForShorterRun();
        requireSnapshots(design, question.preset());
        ExplorationResult answer = explore(question, context.stop(), context.progress(), new Throughput());
        boolean isConclusive =
                answer.failingSteps() != null || answer.outcome().status() == SearchResult.Status.EXHAUSTED;
        return isConclusive ? proof.shortestCounterexample(answer) : null;
    }
}
