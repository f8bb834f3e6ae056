package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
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

    /**
     * The circumstances under which transitions have taken one path through the patch. A context is a hash of all
     * instructions that the call ran in the changed functions.
     */
    private static final class PathHistory {
        private static final class Seen {
            final Set<Integer> contexts = new HashSet<>();
            final Set<Dimension.Value> values = new HashSet<>();
        }

        private final Seen byAnyCall = new Seen();
        private final Map<CallType, Seen> byCallType = new HashMap<>();
        /** The calls so far with their arguments, apart from the process and the pages. */
        private final Set<Call> arguments = new HashSet<>();

        private final Set<CallType> previousCalls = new HashSet<>();

        private int leastComplexity = Integer.MAX_VALUE;

        Set<Novelty> add(Transition transition) {
            Move move = transition.move();
            int context = transition.reach().context();
            List<Dimension.Value> values = transition.from().start().values();
            Set<Novelty> found = EnumSet.noneOf(Novelty.class);
            boolean isFirstOnPath = byCallType.isEmpty();
            if (isFirstOnPath) {
                found.add(Novelty.NEW_PATH);
            }
            // Taking the path from a simpler state is worth as much as taking it with a new type of call.
            if (!byCallType.containsKey(move.type()) || transition.complexity() < leastComplexity) {
                found.add(Novelty.NEW_CALL);
            }
            leastComplexity = Math.min(leastComplexity, transition.complexity());
            boolean newContext = byAnyCall.contexts.add(context);
            if (newContext) {
                found.add(Novelty.NEW_CONTEXT);
            }

            // Without its arguments, since each value of fail-nth would otherwise count as new.
            Call recordedCall = move.hasInjectedFailure() ? Call.of(move.type()) : move.callByProcessZero();
            boolean newArguments = arguments.add(recordedCall);
            boolean newPreviousCall =
                    previousCalls.add(transition.from().lastMove().type());
            boolean newValue = byAnyCall.values.addAll(values);
            if (newArguments || newPreviousCall || newValue) {
                found.add(Novelty.NEW_DETAIL);
            }

            Seen byThisType = byCallType.computeIfAbsent(move.type(), _ -> new Seen());
            boolean newContextForType = byThisType.contexts.add(context);
            boolean newValueForType = byThisType.values.addAll(values);
            if (newContextForType || newValueForType) {
                found.add(Novelty.NEW_COMBINATION);
            }
            return found;
        }
    }
}
