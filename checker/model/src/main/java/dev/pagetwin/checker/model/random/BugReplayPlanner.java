package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.SavesTags;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.MmId;
import java.util.List;

/** Plans the replays of seeded bugs. Steps that have exposed one faulty design are likely to expose others. */
final class BugReplayPlanner {
    private BugReplayPlanner() {}

    /** If the design uses trylocks, the steps are replayed a second time with busy locks. */
    static PlannedRun plan(Design design, Compare compare, RunStart start) {
        int passes = design.triesLocks() ? 2 : 1;
        int maxSteps = passes * (start.ops.size() + RunSchedule.MAX_SHORT_STEPS);
        return new PlannedRun(PlannedRun.Origin.REPLAY, design, compare, start.preset, maxSteps, run -> {
            start.ops.forEach(run::take);
            if (design.triesLocks()) {
                replayWithBusyLocks(run, start.ops);
            }
            Cleanup.appendTo(run);
        });
    }

    private static void replayWithBusyLocks(LiveRun run, List<Op> ops) {
        MmId first = MmId.of(0);
        MmId survivor = run.machine().alive(first) ? first : null;
        // The steps begin in process 0, so the cleanup must keep that process if it is still alive.
        Cleanup.withoutRandomChoices(run).appendWithSurvivor(survivor);
        run.withRaces((op, _) -> withFirstTrylockFailing(op));
        ops.forEach(run::takeIfEnabled);
    }

    /** A step that saves tags must succeed, because the later steps would otherwise have nothing to test. */
    private static Op withFirstTrylockFailing(Op op) {
        return op instanceof Raced || op instanceof SavesTags ? op : new Raced(op, new LockRace(1));
    }
}
