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

/** Runs random tests until a seeded bug shows, and shrinks that run. {@code hunt} tests the checker with this. */
public final class SeededBugSearch {
    private final long seed;
    private final Stop stop;

    public SeededBugSearch(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    /** If the bug was not reproduced, {@code counterexample} is null and {@code stepsBeforeShrinking} is empty. */
    public record SearchedBug(
            SeededBug bug,
            long stepsSearched,
            @Nullable Counterexample counterexample,
            List<Op> stepsBeforeShrinking) {}

    public SearchedBug findAndShrink(SeededBug bug, Compare compare, Limit limit, Progress progress) {
        Preset preset = Presets.get(bug.preset());
        RandomSearch search = new RandomSearch(preset, bug.design(), compare);
        RandomSearch.FailingRun found =
                search.run(seed, limit.withStopSignal(stop), progress, run -> bug.isShownBy(run.divergence()));
        long steps = search.coverage().steps();
        if (found == null) {
            return new SearchedBug(bug, steps, /* counterexample= */ null, /* stepsBeforeShrinking= */ List.of());
        }
        FailureIdentity identity = new FailureIdentity(found.divergence().failure(), bug.propertiesToBreak());
        MinimisedRun minimised =
                CounterexampleDrafts.minimise(preset.bounds(), bug.design(), compare, found.ops(), identity, stop);
        Counterexample draft =
                CounterexampleDrafts.draftOf(bug.id(), bug.design().name(), preset, compare, minimised, "seed " + seed);
        long stepsForHarm = Math.max(CounterexampleDrafts.USUAL_STEPS_FOR_HARM, steps);
        Counterexample described =
                CounterexampleDrafts.withHarmAndDescription(draft, bug.design(), preset, stepsForHarm, stop);
        return new SearchedBug(bug, steps, CounterexampleDrafts.withNameOfBug(bug, described), found.ops());
    }
}
