package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A run that takes one page through every short sequence of whole calls, without a race. A design that remembers something about a frame
 * or a slot must forget it on each path by which these part. Each case starts from an empty machine.
 *
 * @param hasBusyLocks whether trylocks fail in some steps after all, which are the same with every seed
 */
record PageHistories(Preset preset, boolean hasBusyLocks) implements ExhaustiveRun {
    static final int CALLS = 5;

    private static final MmId MM = MmId.of(0);

    /** The calls that move a page between frames, the swap cache and a slot, or change its tags. */
    private static final List<Kind> KINDS =
            List.of(Kind.SWAP_OUT, Kind.WRITE_BACK, Kind.READ, Kind.WRITE, Kind.MIGRATE, Kind.FREE_SWAP);

    /** The runs for a design, if its machine applies. */
    static List<PageHistories> all(Design design) {
        Bounds bounds = new Bounds(1, 2, 2, 2, 1, 16, 2, Activities.SYNC_DEVICE);
        Preset preset = new Preset("page-histories", "sequences of whole calls", bounds, Preset.MORE, Set.of());
        return Stream.of(false, true)
                .filter(busy -> design.skipReason(bounds) == null && (!busy || design.triesLocks()))
                .map(busy -> new PageHistories(DesignPresets.fitting(preset, design), busy))
                .toList();
    }

    @Override
    public int expectedSteps() {
        return 15_000;
    }

    @Override
    public void run(LiveRun run) {
        Activities activities = new Activities(preset.bounds());
        List<Op> setUp = new ArrayList<>(List.of(activities.mmap(MM, /* mte= */ true)));
        Machine mapped = setUp.get(0).step(run.machine()).machine();
        Machine written = Activities.follow(activities.write(MM, Va.of(0)), mapped, Activities.MOST_STEPS, setUp);
        if (hasBusyLocks) {
            RandomRaces.enableIn(run, RandomNumbers.of(0), /* hasBusyLocks= */ true);
        }
        run.compareEvery(Integer.MAX_VALUE);
        extend(run, activities, written, setUp, CALLS);
    }

    /** Plans on the specification, and runs each sequence that has its full length. A call without effect does not count. */
    private static void extend(LiveRun run, Activities activities, Machine m, List<Op> steps, int callsLeft) {
        if (callsLeft == 0) {
            if (!run.isOver() && Cleanup.leftOver(run.machine()).isEmpty()) {
                steps.forEach(run::takeIfEnabled);
                Cleanup.end(run);
            }
            return;
        }
        for (Kind kind : KINDS) {
            List<Op> longer = new ArrayList<>(steps);
            Machine next =
                    Activities.follow(activities.begin(new Activity(kind, MM), m), m, Activities.MOST_STEPS, longer);
            if (!next.equals(m)) {
                extend(run, activities, next, longer, callsLeft - 1);
            }
        }
    }
}
