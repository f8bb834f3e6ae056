package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.List;
import java.util.Map;

/** Repeats novel transitions on the patched kernel and on the base, and compares all that a process can observe. */
final class BaseComparisons extends TransitionSource {
    /** Half the usual number, since a comparison builds its state on two kernels. */
    private static final int TRANSITIONS_PER_JOB = STATES_PER_JOB / 2;

    private final CorpusQueue queue;

    BaseComparisons(TransitionPlanner planner) {
        super(planner);
        boolean hasBase = planner.corpus().kernels().hasBase();
        this.queue = CorpusQueue.once(planner.corpus(), transition -> hasBase && needsComparison(transition));
    }

    private static boolean needsComparison(Transition transition) {
        return transition.hasNoInjectedFailure()
                && transition.wasEffectChecked()
                && transition.result() != Transition.Result.COMPARED
                && Transition.canCompareKernelsAfter(transition.from().moves());
    }

    @Override
    List<TransitionPlan> plans() {
        return queue.nextTransitions(TRANSITIONS_PER_JOB).stream()
                .map(transition ->
                        new TransitionPlan(transition.from(), List.of(transition.move()), TransitionChecks.COMPARE))
                .toList();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("comparisons with the base", queue.waitingCount());
    }
}
