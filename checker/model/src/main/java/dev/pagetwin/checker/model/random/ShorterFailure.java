package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Searches for a shorter run with a failure that is known already. Shrinking cannot leave the machine on which a run
 * began, and another may need far fewer steps: a folio of 16 pages fills a table 16 times as fast as single pages do.
 */
public final class ShorterFailure {
    private ShorterFailure() {}

    /** Each run is cut off below the shortest failure so far, so later runs cost less. Null if none is found. */
    public static RandomSearch.@Nullable FailingRun search(
            RunSchedule schedule, long seed, int steps, Predicate<RandomSearch.FailingRun> wanted, Limit limit) {
        RandomSearch.FailingRun shortest = null;
        int stepLimit = steps - 1;
        long stepsDone = 0;
        for (long number = 0; stepLimit > 0 && !limit.isReached(stepsDone); number++) {
            PlannedRun planned = schedule.planRetry(number, RunBatch.seedOfRun(~seed, number));
            int cutOff = Math.min(stepLimit, planned.maxSteps());
            try {
                LiveRun run = new LiveRun(planned.boot(RunObserver.NONE)).limitedTo(cutOff);
                RandomSearch.FailingRun found = planned.execute(run);
                stepsDone += Math.max(1, run.ops().size());
                if (found != null && found.ops().size() <= stepLimit && wanted.test(found)) {
                    shortest = found;
                    stepLimit = found.ops().size() - 1;
                }
            } catch (BadInput | Unsupported _) {
                // The design cannot be judged on this machine. That must not cost the user the failure that is known.
                stepsDone += cutOff;
            }
        }
        return shortest;
    }
}
