package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.Visit.Plan;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of the directed search that makes small changes to start states. It repeats transitions of the corpus with
 * one dimension of their start state changed; see {@link VisitPlanner#variations}.
 */
final class VariedStates extends VisitSource {
    private static final int TRANSITIONS_PER_JOB = 2;

    /**
     * A type of call on one {@link dev.pagetwin.checker.linux.search.Reach#path path} through the patch. Each should be
     * tried with every value.
     */
    private record CallOnPath(CallType type, int path) {}

    private final CorpusQueue queue;
    private final Map<CallOnPath, TryCounts<Value>> triedValues = new HashMap<>();

    VariedStates(VisitPlanner planner) {
        super(planner);
        // Transitions with an injected failure are varied too, as long as only they have run the patch.
        this.queue = CorpusQueue.repeating(
                planner.corpus(),
                transition -> transition.plain()
                        || (transition.ranPatch() && !planner.corpus().plainCallRanPatch()));
    }

    @Override
    List<Plan> plans() {
        List<Plan> plans = new ArrayList<>();
        for (Transition transition : queue.next(TRANSITIONS_PER_JOB)) {
            CallOnPath call =
                    new CallOnPath(transition.move().type(), transition.reach().path());
            TryCounts<Value> tries = triedValues.computeIfAbsent(call, absent -> new TryCounts<>());
            plans.addAll(planner.variations(transition, tries, STATES_PER_JOB / TRANSITIONS_PER_JOB));
        }
        return plans;
    }
}
