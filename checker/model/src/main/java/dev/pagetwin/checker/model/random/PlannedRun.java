package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.preset.Preset;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The plan for one run of a random search.
 *
 * @param maxSteps a safety limit that the run is not expected to reach
 * @param script chooses and takes the steps. For a deterministic design it always chooses the same ones
 */
public record PlannedRun(
        Origin origin, Design design, Compare compare, Preset preset, int maxSteps, Consumer<LiveRun> script) {
    public enum Origin {
        REPLAY,
        FRESH,
        /** Prepared steps, such as those that expose a known bug, combined with random ones. */
        CONTINUED,
        /** The steps of an earlier run, combined with random ones. */
        MUTATED,
        /** Fixed system calls, with a racing hardware access tried at each of their PTE writes. */
        SWEEP,
        /** Every case of one kind, such as every interruption of one call. */
        EXHAUSTIVE,
        /** Rounds that fill and drain a machine of realistic size. */
        STRESS
    }

    /** @throws BadInput if a user's Java design throws while it boots */
    public Twin boot(RunObserver observer) {
        return new Twin(preset.bounds(), design, compare, observer);
    }

    /**
     * Returns null on a pass. A failing run is replayed with more checks, to find the first wrong step.
     *
     * @throws Unsupported if a user's Java design fails in the run, but passes the replay
     */
    public RandomSearch.@Nullable FailingRun execute(LiveRun run) {
        // To save time, the invariants are not checked while the design is in the same state as the specification.
        script.accept(run.skippingInvariantsWhileEqual());
        if (!run.hasFailed()) {
            return null;
        }
        Run replay = run.replayFailure(design);
        return new RandomSearch.FailingRun(preset, replay.ops(), replay.failure());
    }

    public RandomSearch.@Nullable FailingRun execute() {
        return execute(new LiveRun(boot(RunObserver.NONE)).limitedTo(maxSteps));
    }
}
