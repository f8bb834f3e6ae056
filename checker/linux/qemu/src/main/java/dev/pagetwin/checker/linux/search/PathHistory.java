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
 * Remembers the circumstances under which one path through the patch has been taken: the types of call, their
 * arguments, the previous calls, and the values of the start states. The {@link Corpus} has one history for each path,
 * and asks it what is new about a transition.
 */
final class PathHistory {
    /** The contexts and the values of start states that a set of transitions has had. See {@link Reach#context}. */
    private static final class Seen {
        final Set<Integer> contexts = new HashSet<>();
        final Set<Dimension.Value> values = new HashSet<>();
    }

    private final Seen byAnyCall = new Seen();
    private final Map<CallType, Seen> byCallType = new HashMap<>();
    private final Set<Call> arguments = new HashSet<>();
    private final Set<CallType> previousCalls = new HashSet<>();

    /** The least {@link Transition#complexity} so far. */
    private int smallestSize = Integer.MAX_VALUE;

    /** Records a transition, and returns all that is new about it. */
    Set<Novelty> add(Transition transition) {
        Move move = transition.move();
        int context = transition.reach().context();
        List<Dimension.Value> values = transition.from().start().values();
        Set<Novelty> found = EnumSet.noneOf(Novelty.class);
        if (byCallType.isEmpty()) {
            found.add(Novelty.NEW_PATH);
        }
        if (!byCallType.containsKey(move.type()) || transition.complexity() < smallestSize) {
            found.add(Novelty.NEW_CALL);
        }
        smallestSize = Math.min(smallestSize, transition.complexity());
        if (byAnyCall.contexts.add(context)) {
            found.add(Novelty.NEW_CONTEXT);
        }

        // The number of the failing allocation is no new argument.
        boolean newArguments =
                arguments.add(move.hasInjectedFailure() ? Call.of(move.type()) : move.callByProcessZero());
        boolean newPreviousCall = previousCalls.add(transition.from().lastMove().type());
        boolean newValue = byAnyCall.values.addAll(values);
        if (newArguments || newPreviousCall || newValue) {
            found.add(Novelty.NEW_DETAIL);
        }

        Seen byThisType = byCallType.computeIfAbsent(move.type(), absent -> new Seen());
        boolean newContextForType = byThisType.contexts.add(context);
        boolean newValueForType = byThisType.values.addAll(values);
        if (newContextForType || newValueForType) {
            found.add(Novelty.NEW_COMBINATION);
        }
        return found;
    }
}
