package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves.SearchResult;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.cex.shrink.NoFailureToShrink;
import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.checker.model.cex.shrink.Trial;
import dev.pagetwin.checker.model.random.ShortScript;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** "Search from here": the short random runs of {@code check}, each after the page's steps. */
final class RandomContinuations {
    /** The page's own steps count in each run. */
    static final int STEP_BUDGET = 30_000;

    private static final int MAX_SHRINK_TRIALS = 5_000;

    private RandomContinuations() {}

    static SearchResult search(Position here, int budget, Consumer<String> progress, Stop stop) {
        if (ModelSize.isLarge(here.bounds()) && ReplayCost.operationCount(here.bounds()) > ReplayCost.MAX_OPERATIONS) {
            return withoutFailure(here, "This machine is too large for a search from here.");
        }
        // Among all operations, those of a plain swap-out and swap-in would seldom meet.
        List<Generator> generators = List.of(generator(here, Set.of()), generator(here, Preset.OPTIONAL_PATHS));
        long steps = 0;
        for (int seed = 0; steps < budget && !stop.shouldStop(); seed++) {
            Generator generator = generators.get(seed % generators.size());
            LiveRun run = here.followedBy(List.of()).skippingInvariantsWhileEqual();
            new ShortScript(() -> generator, List::of, seed, /* testsRejections= */ false).accept(run);
            if (run.hasFailed()) {
                progress.accept("Found a failure. Shrinking it.");
                Run shrunk = shrink(here, run.replayFailure(here.design()), stop);
                String added = Phrases.count(here.addedTo(shrunk.ops()).size(), "step");
                return new SearchResult(shrunk, "The search has found a failure, and inserted its " + added + ".");
            }
            steps += Math.max(1, run.ops().size());
            progress.accept("Searching. No failure in " + Phrases.count(steps, "step") + ".");
        }
        return withoutFailure(
                here, "The search's budget of " + Phrases.count(budget, "step") + " has ended without a failure.");
    }

    private static Generator generator(Position here, Set<String> optionalPaths) {
        return new Generator(new Preset("by-hand", "the live page", here.bounds(), optionalPaths, Set.of()));
    }

    /** Shrinks only what the search has added. */
    private static Run shrink(Position here, Run failed, Stop stop) {
        Trial trial = added -> {
            Run run = here.followedBy(added).recorded();
            int from = Math.min(here.steps().size(), run.ops().size());
            return new Run(
                    here.addedTo(run.ops()),
                    run.results().subList(from, run.results().size()),
                    run.divergence());
        };
        long trials =
                ReplayCost.shrinkBudget(here.bounds(), failed.ops().size()).trials();
        ShrinkBudget budget = new ShrinkBudget(Math.min(trials, MAX_SHRINK_TRIALS), stop);
        FailureIdentity identity = FailureIdentity.of(failed.failure());
        try {
            List<Op> shrunk = Minimiser.minimise(here.bounds(), here.addedTo(failed.ops()), identity, trial, budget)
                    .ops();
            return here.followedBy(shrunk).recorded();
        } catch (NoFailureToShrink _) {
            throw here.design().exceptionForUnrepeatedFailure();
        }
    }

    private static SearchResult withoutFailure(Position here, String reason) {
        String command = DesignCommands.check(here.design(), here.compare());
        return new SearchResult(null, reason + " For a full search, run: " + command);
    }
}
