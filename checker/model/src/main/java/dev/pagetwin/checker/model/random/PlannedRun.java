package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.preset.Preset;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One run of a {@link RunSchedule}, before it has met the design.
 *
 * @param maxSteps a limit that the run is not expected to reach
 * @param script chooses and takes the steps; it does the same whenever the design does
 */
public record PlannedRun(
        Origin origin, Design design, Compare compare, Preset preset, int maxSteps, Consumer<LiveRun> script) {
    /** Where a run's steps come from. */
    public enum Origin {
        REPLAY,
        FRESH,
        CONTINUED,
        MUTATED,
        SWEEP,
        EXHAUSTIVE,
        STRESS
    }

    /**
     * Boots the twin for this run.
     *
     * @throws BadInput if the design throws while it boots
     */
    public Twin boot(Observer observer) {
        return new Twin(preset.bounds(), design, compare, observer);
    }

    /**
     * Takes the steps. Returns the failure as a replay from boot shows it, or null.
     *
     * @throws Unsupported if the run fails and its replay does not
     */
    public RandomSearch.@Nullable Found execute(LiveRun run) {
        script.accept(run.withShortcuts());
        if (!run.hasFailed()) {
            return null;
        }
        Run replay = run.replayFailure(design);
        return new RandomSearch.Found(preset, replay.ops(), replay.failure());
    }

    /** Like {@link #execute(LiveRun)}, on a twin of its own. */
    public RandomSearch.@Nullable Found execute() {
        return execute(new LiveRun(boot(Observer.NONE)).limitedTo(maxSteps));
    }
}
