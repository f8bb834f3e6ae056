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

/**
 * Decides what is new about a transition, so that the {@link Corpus} keeps only the transitions that are worth varying.
 * A transition is new if its call:
 *
 * <ul>
 *   <li>ran kernel code that no call at the same distance from the patch had run;
 *   <li>took a new path through the patch, or a known path in new circumstances (see {@link PathHistory}); or
 *   <li>was the first in which some counter or result differs from the unpatched kernel.
 * </ul>
 */
final class NoveltyTracker {
    /** A {@link Reach#path}, with three circumstances. A known path counts as new if one of them is different. */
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

    /** The names of the counters and results in which the kernel has differed from the unpatched kernel so far. */
    private final Set<String> differingObservables = new HashSet<>();

    /** The instructions that the calls at each distance have run. */
    private final Map<Distance, BitSet> codeByDistance = new EnumMap<>(Distance.class);

    /** The instructions of the changed functions that calls have run. */
    private final BitSet codeInChangedFunctions = new BitSet();

    /** How much budget the search had spent when a call without an injected failure last took a new path. */
    private long stepsAtLastNewPath;

    /** {@code differingStates} gets the state in which each counter or result first differs. */
    NoveltyTracker(Patch patch, DifferingStates differingStates) {
        this.patch = patch;
        this.differingStates = differingStates;
    }

    /**
     * Returns the ways in which a transition is new, and remembers the transition so that a repeat is no longer new.
     *
     * @param executed the instructions that the transition's call ran
     * @param stepsSpent how much budget the search has spent so far
     */
    Set<Novelty> add(Transition transition, Distance distance, Code executed, long stepsSpent) {
        BitSet knownCode = codeByDistance.computeIfAbsent(distance, absent -> new BitSet());
        boolean ranNewCode = executed.addToAndReportGrowth(knownCode);
        boolean concernsPatch =
                transition.enteredChangedFunction() || transition.ranPatch() || transition.hasDifferences();
        if (!concernsPatch) {
            return ranNewCode ? Set.of(Novelty.NEW_PATH) : Set.of();
        }

        PathHistory history = historyByPath.computeIfAbsent(PathKey.of(transition), absent -> new PathHistory());
        Set<Novelty> novelties = history.add(transition);
        boolean tookNewPathThroughPatch = transition.ranPatch() && novelties.contains(Novelty.NEW_PATH);
        if (tookNewPathThroughPatch && transition.hasCallWithoutInjectedFailure()) {
            stepsAtLastNewPath = stepsSpent;
        }

        // The first difference in an observable, and new code in a changed function, are worth as much as a new path.
        for (Behaviour.Difference difference : transition.differences()) {
            if (differingObservables.add(difference.observable().name())) {
                novelties.add(Novelty.NEW_PATH);
                differingStates.addFirstOfObservable(transition.after());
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

    /** The instructions that the calls of transitions have run. */
    BitSet codeRunByTransitions() {
        BitSet executed = new BitSet();
        codeByDistance.values().forEach(executed::or);
        return executed;
    }
}
