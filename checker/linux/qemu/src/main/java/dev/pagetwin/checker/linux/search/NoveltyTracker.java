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
 * Decides whether a test of a kernel patch has done something new. As in a coverage-guided fuzzer, only such tests are
 * kept, in the {@link Corpus}, and varied further. A test is a {@link Transition}: one system call, made in one state
 * of memory. It is new if the call:
 *
 * <ul>
 *   <li>ran new kernel code. Code is tracked separately for each {@link Distance} of a call from the patch: the call
 *       ran changed code, only entered a changed function, or did neither;
 *   <li>took a new path through the changed code, or a known path in new circumstances (see {@link PathHistory}); or
 *   <li>was the first in which some <em>observable</em>, such as a counter or the call's result, differs from the
 *       unpatched kernel.
 * </ul>
 */
final class NoveltyTracker {
    /**
     * A path through the changed code, with three circumstances. A known path counts as new if one of them is
     * different.
     *
     * @param path a hash of the path
     * @param differsFromBase whether the unpatched kernel gave another result or left other page states
     * @param hasNoCall whether the test only built its state of memory, and made no call of its own
     */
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

    /** The names of the observables in which the kernel has differed from the unpatched kernel so far. */
    private final Set<String> differingObservables = new HashSet<>();

    /** The instructions that the calls at each distance have run. */
    private final Map<Distance, BitSet> codeByDistance = new EnumMap<>(Distance.class);

    /** The instructions of the changed functions that calls have run. */
    private final BitSet codeInChangedFunctions = new BitSet();

    /**
     * How much work the search had done when a call without an injected failure last took a new path. The unit is the
     * step, about the cost of one system call.
     */
    private long stepsAtLastNewPath;

    /**
     * Whenever an observable differs for the first time, the state after that call is added to {@code differingStates}.
     */
    NoveltyTracker(Patch patch, DifferingStates differingStates) {
        this.patch = patch;
        this.differingStates = differingStates;
    }

    /**
     * Returns the ways in which a transition is new, and remembers the transition so that a repeat is no longer new.
     *
     * @param executed the instructions that the transition's call ran
     * @param stepsSpent how much work the search has done so far
     */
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

        // NEW_PATH is the most valuable novelty. The first difference in an observable earns it too, and so does new
        // code in a changed function.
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

    /** The instructions that the calls of transitions have run. */
    BitSet codeRunByTransitions() {
        BitSet executed = new BitSet();
        codeByDistance.values().forEach(executed::or);
        return executed;
    }
}
