package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;

/** Begins the directed search with transitions known to enter a changed function, most of them from the index. */
final class SeedTransitions extends TransitionSource {
    private final Deque<State> waiting;

    /** The last move of each seed is its call. Seeds with an injected failure are left to {@link FaultInjection}. */
    SeedTransitions(TransitionPlanner planner, List<State> seeds) {
        super(planner);
        this.waiting = new ArrayDeque<>(seeds);
        this.waiting.removeIf(seed -> seed.lastMove().hasInjectedFailure());
    }

    @Override
    List<TransitionPlan> plans() {
        List<TransitionPlan> plans = new ArrayList<>();
        while (plans.size() < STATES_PER_JOB && !waiting.isEmpty()) {
            State seed = waiting.remove();
            plans.add(planner.plan(
                    seed.beforeLastMove(), List.of(seed.lastMove()), TransitionChecks.READ_BACK_IF_PATCH_RAN));
        }
        return plans;
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("programs of the index", (long) waiting.size());
    }
}
