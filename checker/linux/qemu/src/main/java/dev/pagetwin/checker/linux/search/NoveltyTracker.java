package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Decides whether a transition has done something new. Code is tracked separately for each {@link Distance}. */
final class NoveltyTracker {
    /** A known path through the changed code counts as new if another of these components differs. */
    private record PathKey(int path, boolean differsFromBase, boolean hasNoCall, boolean hasInjectedFailure) {
        static PathKey of(Transition transition) {
            Reach reach = transition.reach();
            return new PathKey(
                    reach.path(),
                    reach.differs(),
                    transition.hasNoCall(),
                    transition.move().hasInjectedFailure());
        }
    }

    private final Patch patch;
    private final DifferingStates differingStates;
    private final Map<PathKey, PathHistory> historyByPath = new HashMap<>();

    private final Set<String> differingObservables = new HashSet<>();

    private final Map<Distance, BitSet> codeByDistance = new EnumMap<>(Distance.class);

    private final BitSet codeInChangedFunctions = new BitSet();

    private long stepsAtLastNewPath;

    NoveltyTracker(Patch patch, DifferingStates differingStates) {
        this.patch = patch;
        this.differingStates = differingStates;
    }

    Set<Novelty> add(Transition transition, Distance distance, Code executed, long stepsSpent) {
        BitSet knownCode = codeByDistance.computeIfAbsent(distance, _ -> new BitSet());
        boolean ranNewCode = executed.addToAndReportGrowth(knownCode);
        boolean concernsPatch =
                transition.enteredChangedFunction() || transition.ranPatch() || transition.hasDifferences();
        if (!concernsPatch) {
            // Outside the patch, the only novelty is new code, which counts as a new path.
            return ranNewCode ? Set.of(Novelty.NEW_PATH) : Set.of();
        }

        PathHistory history = historyByPath.computeIfAbsent(PathKey.of(transition), _ -> new PathHistory());
        Set<Novelty> novelties = history.add(transition);
        boolean tookNewPathThroughPatch = transition.ranPatch() && novelties.contains(Novelty.NEW_PATH);
        if (tookNewPathThroughPatch && transition.hasCallWithoutInjectedFailure()) {
            stepsAtLastNewPath = stepsSpent;
        }

        for (Behaviour.Difference difference : transition.differences()) {
            boolean differsForFirstTime =
                    differingObservables.add(difference.observable().name());
            if (differsForFirstTime) {
                novelties.add(Novelty.NEW_PATH);
                differingStates.addNewObservableDifference(transition.after());
            }
        }
        if (ranNewCode) {
            boolean isNewInChangedFunction =
                    executed.within(patch.functions()).addToAndReportGrowth(codeInChangedFunctions);
            novelties.add(isNewInChangedFunction ? Novelty.NEW_PATH : Novelty.NEW_DETAIL);
        }
        return novelties;
    }

    long stepsAtLastNewPath() {
        return stepsAtLastNewPath;
    }

    BitSet codeRunByTransitions() {
        BitSet executed = new BitSet();
        codeByDistance.values().forEach(executed::or);
        return executed;
    }
}
