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
 * The plan for one run of a random search. A <em>run</em> is a sequence of steps from boot. The plan names a machine, a
 * <em>design</em> (the implementation to test), and a script that chooses the steps. {@link RunSchedule} makes the
 * plans. Executing one boots a {@link Twin}, which runs the specification and the design in lockstep.
 *
 * @param compare how strictly the specification and the design are compared after each step
 * @param preset the size of the machine, and the operations that the run may use
 * @param maxSteps a safety limit that the run is not expected to reach
 * @param script chooses and takes the steps. For a deterministic design it always chooses the same ones
 */
public record PlannedRun(
        Origin origin, Design design, Compare compare, Preset preset, int maxSteps, Consumer<LiveRun> script) {
    /** Where a run's steps come from. */
    public enum Origin {
        /** The saved steps that expose a known bug. */
        REPLAY,
        /** Newly generated steps, from boot. */
        FRESH,
        /** Prepared steps, such as those that expose a known bug, combined with random ones. */
        CONTINUED,
        /** The steps of an earlier run, combined with random ones. */
        MUTATED,
        /** Fixed system calls. At each of their PTE writes, a racing hardware access to the page is tried. */
        SWEEP,
        /** Every case of one kind, such as every interruption of one call. */
        EXHAUSTIVE,
        /** Rounds that fill and drain a machine of realistic size. */
        STRESS
    }

    /**
     * Boots the twin for this run.
     *
     * @throws BadInput if a user's Java design throws while it boots
     */
    public Twin boot(RunObserver observer) {
        return new Twin(preset.bounds(), design, compare, observer);
    }

    /**
     * Lets the script take its steps in {@code run}, and returns null if they pass. A failing run is replayed from boot
     * with more checks, to find the first wrong step. The replay's failure is then returned.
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

    /** Like {@link #execute(LiveRun)}, on a twin of its own. */
    public RandomSearch.@Nullable FailingRun execute() {
        return execute(new LiveRun(boot(RunObserver.NONE)).limitedTo(maxSteps));
    }
}
