package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.RaceSituation.NeighbourPlace;
import dev.pagetwin.checker.model.random.generate.RaceSituation.Obstacle;
import dev.pagetwin.checker.model.random.generate.RaceSituation.Tagging;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the start states for race tests ({@link InterruptedRun}). A {@link RaceSituation} describes the folio under
 * test and its machine. A start state is reached in three phases:
 *
 * <ol>
 *   <li>Map and write the folio, and its <em>neighbour</em> (a second folio) if the situation has one.
 *   <li>Apply a few activities to the folio. An activity is an action of several steps, such as a swap-out or a read.
 *   <li>Add the situation's <em>obstacle</em>, if it has one: a pin, {@code PROT_NONE}, or both.
 * </ol>
 *
 * <p>The process maps the lower half of its address space. The folio lies at the end of that range, and the neighbour
 * at its start.
 *
 * @param bounds the situation's machine, with the settings of the implementation under test
 * @param activities turns an activity into a {@link Goal}, which supplies the activity's steps one by one
 */
record RaceStartStates(RaceSituation situation, Bounds bounds, Activities activities) {
    private static final MmId FIRST_MM = MmId.of(0);

    /** The activities that lead from a folio that was just written to a start state. */
    private static final List<Kind> HISTORY_KINDS = List.of(Kind.READ, Kind.FORK, Kind.SWAP_OUT);

    /**
     * A state in which races begin.
     *
     * @param steps the steps from boot to the state
     * @param history the activities that the folio has gone through since it was written
     */
    record Start(Machine state, List<Op> steps, List<Kind> history) {
        /** Takes the steps of a goal from this state, and returns the result. The history is not extended. */
        private Start then(Goal goal) {
            List<Op> longer = new ArrayList<>(steps);
            // simulate() takes the goal's steps on the specification, and appends them to the list.
            Machine after = Activities.simulate(goal, state, Activities.MAX_ACTIVITY_STEPS, longer);
            return new Start(after, longer, history);
        }
    }

    /**
     * Lists the distinct start states. Each is reached by writing to the folio, applying up to {@code maxActivities}
     * activities, and finally adding the obstacle.
     */
    List<Start> list(int maxActivities) {
        Map<Machine, Start> starts = new LinkedHashMap<>();
        Start written = afterFirstWrites();
        starts.put(written.state(), written);
        // A breadth-first search: each round extends every known start by each activity, and keeps the new states.
        for (int depth = 0; depth < maxActivities; depth++) {
            for (Start start : List.copyOf(starts.values())) {
                for (Kind kind : HISTORY_KINDS) {
                    Start next = start.then(activities.begin(new Activity(kind, FIRST_MM), start.state()));
                    List<Kind> history = new ArrayList<>(start.history());
                    history.add(kind);
                    starts.putIfAbsent(next.state(), new Start(next.state(), next.steps(), List.copyOf(history)));
                }
            }
        }
        int mappedPages = bounds.vas() / 2;
        Va lastPageOfFolio = Va.of(mappedPages - 1);
        List<Start> withObstacle = new ArrayList<>();
        for (Start start : starts.values()) {
            Start obstructed = addObstacle(start, lastPageOfFolio);
            if (obstructed != null) {
                withObstacle.add(obstructed);
            }
        }
        return List.copyOf(withObstacle);
    }

    /** The state after the first phase: the folio and its neighbour are written, and the neighbour may be in swap. */
    private Start afterFirstWrites() {
        Tagging tagging = situation.tagging();
        ProcessActivities process = activities.ofProcess();
        int folioPages = 1 << bounds.order();
        int mappedPages = bounds.vas() / 2;
        boolean allHaveTags = tagging == Tagging.TAGGED || tagging == Tagging.TAGGED_BESIDE_TAGGED;
        Op mmap = process.mmap(FIRST_MM, /* mte= */ allHaveTags);
        Machine afterMmap = mmap.step(Machine.boot(bounds)).machine();
        Start start = new Start(afterMmap, List.of(mmap), /* history= */ List.of());
        // Write to the last page of each folio. If only one of two folios is to have tags, the mmap has not enabled
        // them. That folio then needs an mprotect, and a second write that stores a tag.
        for (int page = folioPages - 1; page < mappedPages; page += folioPages) {
            Va va = Va.of(page);
            start = start.then(process.write(FIRST_MM, va));
            boolean isNeighbour = page != mappedPages - 1;
            boolean needsTags = isNeighbour ? tagging.neighbourHasTags() : tagging.hasTags();
            if (!allHaveTags && needsTags) {
                start = start.then(process.enableTags(FIRST_MM, va)).then(process.write(FIRST_MM, va));
            }
        }
        if (!tagging.hasNeighbour() || situation.neighbour() != NeighbourPlace.IN_SWAP) {
            return start;
        }
        // An activity counts pages backwards. Page 0 is the folio's last page, so page folioPages is the neighbour's.
        Activity swapOutNeighbour = new Activity(Kind.SWAP_OUT, FIRST_MM, /* page= */ folioPages);
        return start.then(activities.begin(swapOutNeighbour, start.state()));
    }

    /** Adds the obstacle to a start state. Returns null if the page cannot be pinned in that state. */
    private @Nullable Start addObstacle(Start start, Va va) {
        Obstacle obstacle = situation.obstacle();
        ProcessActivities process = activities.ofProcess();
        Start pinned = start;
        if (obstacle.hasPin()) {
            pinned = start.then(process.pin(FIRST_MM, va));
            boolean hasPinFailed = pinned.state().equals(start.state());
            if (hasPinFailed) {
                return null;
            }
        }
        return obstacle.hasProtNone() ? pinned.then(process.forbidAccess(pinned.state(), FIRST_MM, va)) : pinned;
    }
}
