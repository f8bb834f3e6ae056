package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs random tests until a seeded (deliberately planted) bug shows, and shrinks the failing run to a counterexample.
 * The command {@code hunt} does this to test the checker itself.
 */
public final class SeededBugSearch {
    private final long seed;
    private final Stop stop;

    /** The {@code seed} drives the random search. The {@code stop} signal cancels both searching and shrinking. */
    public SeededBugSearch(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    /**
     * The result of searching for a seeded bug.
     *
     * @param bug the seeded bug
     * @param stepsSearched the number of steps executed
     * @param counterexample the shrunk run, or null if the bug was not reproduced within the limit
     * @param stepsBeforeShrinking the failing run as it was found; empty if the bug was not reproduced
     */
    public record SearchedBug(
            SeededBug bug,
            long stepsSearched,
            @Nullable Counterexample counterexample,
            List<Op> stepsBeforeShrinking) {}

    /**
     * Runs random tests until one reproduces the bug, and then shrinks that run. Each seeded bug names its design (the
     * implementation that contains it) and the preset (the machine's size and the enabled operations) to test it in.
     */
    public SearchedBug findAndShrink(SeededBug bug, Compare compare, Limit limit, Progress progress) {
        Preset preset = Presets.get(bug.preset());
        RandomSearch search = new RandomSearch(preset, bug.design(), compare);
        RandomSearch.FailingRun found =
                search.run(seed, limit.withStopSignal(stop), progress, run -> bug.isShownBy(run.divergence()));
        long steps = search.coverage().steps();
        if (found == null) {
            return new SearchedBug(bug, steps, /* counterexample= */ null, /* stepsBeforeShrinking= */ List.of());
        }
        // The shrunk run must fail in the same way, and still break the properties that the bug is known to break.
        FailureIdentity identity = new FailureIdentity(found.divergence().failure(), bug.propertiesToBreak());
        MinimisedRun minimised =
                CounterexampleDrafts.minimise(preset.bounds(), bug.design(), compare, found.ops(), identity, stop);
        Counterexample draft =
                CounterexampleDrafts.draftOf(bug.id(), bug.design().name(), preset, compare, minimised, "seed " + seed);
        // A second search extends the run until user space sees harm, such as a lost tag. It gets the usual budget, or
        // as many steps as the search for the bug has taken if that is more.
        long stepsForHarm = Math.max(CounterexampleDrafts.USUAL_STEPS_FOR_HARM, steps);
        Counterexample described =
                CounterexampleDrafts.withHarmAndDescription(draft, bug.design(), preset, stepsForHarm, stop);
        return new SearchedBug(bug, steps, CounterexampleDrafts.withNameOfBug(bug, described), found.ops());
    }
}
