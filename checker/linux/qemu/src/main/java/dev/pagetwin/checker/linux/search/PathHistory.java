package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The circumstances under which transitions have taken one path through the patch. A context is a hash of all
 * instructions that the call ran in the changed functions.
 */
final class PathHistory {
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
        boolean newPreviousCall = previousCalls.add(transition.from().lastMove().type());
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
