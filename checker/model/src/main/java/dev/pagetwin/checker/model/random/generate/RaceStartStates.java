package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.random.generate.Activities.Simulation;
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
 * Builds the start states of {@link InterruptedRun}s: writes the folio, applies a few activities, and adds the
 * obstacle. The folio lies at the end of the mapped range, and the neighbour at its start.
 */
record RaceStartStates(RaceSituation situation, Bounds bounds, Activities activities) {
    private static final MmId FIRST_MM = MmId.of(0);

    private static final List<Kind> HISTORY_KINDS = List.of(Kind.READ, Kind.FORK, Kind.SWAP_OUT);

    /** A state with the steps from boot, and the activities that the folio has gone through since it was written. */
    record Start(Machine state, List<Op> steps, List<Kind> history) {
        /** The history is not extended. */
        private Start then(Goal goal) {
            Simulation simulation = Activities.simulate(goal, state, Activities.MAX_ACTIVITY_STEPS);
            List<Op> allSteps = new ArrayList<>(steps);
            allSteps.addAll(simulation.steps());
            return new Start(simulation.endState(), allSteps, history);
        }

        private Start withHistoryExtendedBy(Kind kind) {
            List<Kind> extended = new ArrayList<>(history);
            extended.add(kind);
            return new Start(state, steps, List.copyOf(extended));
        }
    }

    List<Start> list(int maxActivities) {
        Start written = mapAndWrite();
        List<Start> starts = new ArrayList<>();
        for (Start start : applyActivities(written, maxActivities)) {
            Start obstructed = addObstacle(start);
            if (obstructed != null) {
                starts.add(obstructed);
            }
        }
        return List.copyOf(starts);
    }

    private Start mapAndWrite() {
        Tagging tagging = situation.tagging();
        Op mmap = activities.mmap(FIRST_MM, /* mte= */ mmapEnablesTags());
        Machine afterMmap = mmap.step(Machine.boot(bounds)).machine();
        Start start = new Start(afterMmap, List.of(mmap), /* history= */ List.of());
        if (tagging.hasNeighbour()) {
            start = populate(start, lastPageOfNeighbour(), tagging.neighbourHasTags());
        }
        start = populate(start, lastPageOfFolio(), tagging.hasTags());
        if (tagging.hasNeighbour() && situation.neighbourPlace() == NeighbourPlace.IN_SWAP) {
            // An activity counts pages back from the end of the range. The neighbour ends one folio before that end.
            int neighbourFromEnd = pagesPerFolio();
            Activity swapOutNeighbour = new Activity(Kind.SWAP_OUT, FIRST_MM, neighbourFromEnd);
            start = start.then(activities.goalOf(swapOutNeighbour, start.state()));
        }
        return start;
    }

    /** The mmap enables tags only if every folio is to have them. */
    private boolean mmapEnablesTags() {
        return situation.tagging() == Tagging.TAGGED || situation.tagging() == Tagging.TAGGED_BESIDE_TAGGED;
    }

    private Start populate(Start start, Va va, boolean needsTags) {
        Start written = start.then(activities.write(FIRST_MM, va));
        if (needsTags && !mmapEnablesTags()) {
            // The first write could only store data. Write again, to store a tag.
            return written.then(activities.enableTags(FIRST_MM, va)).then(activities.write(FIRST_MM, va));
        }
        return written;
    }

    private List<Start> applyActivities(Start written, int maxActivities) {
        Map<Machine, Start> startsByState = new LinkedHashMap<>();
        startsByState.put(written.state(), written);
        for (int round = 0; round < maxActivities; round++) {
            for (Start start : List.copyOf(startsByState.values())) {
                for (Kind kind : HISTORY_KINDS) {
                    Goal goal = activities.goalOf(new Activity(kind, FIRST_MM), start.state());
                    Start next = start.then(goal).withHistoryExtendedBy(kind);
                    startsByState.putIfAbsent(next.state(), next);
                }
            }
        }
        return List.copyOf(startsByState.values());
    }

    /** Returns null if the folio's last page cannot be pinned in that state. */
    private @Nullable Start addObstacle(Start start) {
        Obstacle obstacle = situation.obstacle();
        Va va = lastPageOfFolio();
        Start result = start;
        if (obstacle.hasPin()) {
            result = start.then(activities.pin(FIRST_MM, va));
            boolean hasPinFailed = result.state().equals(start.state());
            if (hasPinFailed) {
                return null;
            }
        }
        if (obstacle.hasProtNone()) {
            result = result.then(activities.forbidAccess(result.state(), FIRST_MM, va));
        }
        return result;
    }

    private int pagesPerFolio() {
        return 1 << bounds.order();
    }

    private Va lastPageOfNeighbour() {
        return Va.of(pagesPerFolio() - 1);
    }

    private Va lastPageOfFolio() {
        int mappedPages = bounds.vas() / 2;
        return Va.of(mappedPages - 1);
    }
}
