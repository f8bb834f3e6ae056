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
 * The plan for one run of a random search: a machine, a design to test on it, and a script that chooses the steps.
 * {@link RunSchedule} makes the plans. Executing one boots a {@link Twin}, which runs the specification and the design
 * in lockstep.
 *
 * @param compare what is compared after each step
 * @param preset the size of the machine, and the operations that the run may use
 * @param maxSteps a safety limit that the run is not expected to reach
 * @param script chooses and takes the steps. For a deterministic design it always chooses the same ones
 */
public record PlannedRun(
        Origin origin, Design design, Compare compare, Preset preset, int maxSteps, Consumer<LiveRun> script) {
    /** Where a run's steps come from. */
    public enum Origin {
        /** The steps of a seeded bug's counterexample. */
        REPLAY,
        /** Newly generated steps, from boot. */
        FRESH,
        /** Given steps, such as those of a seeded bug, combined with random ones. */
        CONTINUED,
        /** The steps of an earlier run, combined with random ones. */
        MUTATED,
        /** Fixed calls, in which a hardware race is tried at each PTE write. */
        SWEEP,
        /** Every case of one kind, such as every interruption of one call. */
        EXHAUSTIVE,
        /** Rounds that fill and drain a machine of realistic size. */
        STRESS
    }

    /**
     * Boots the twin for this run.
     *
     * @throws BadInput if the design throws while it boots
     */
    public Twin boot(RunObserver observer) {
        return new Twin(preset.bounds(), design, compare, observer);
    }

    /**
     * Takes the steps, and returns null if they pass. A failing run is replayed from boot, and the replay's failure is
     * returned.
     *
     * @throws Unsupported if the run fails and its replay does not
     */
    public RandomSearch.@Nullable FailingRun execute(LiveRun run) {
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
