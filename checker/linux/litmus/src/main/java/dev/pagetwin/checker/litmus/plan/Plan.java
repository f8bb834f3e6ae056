package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * The operations that a call still has to run. Pick one of {@link #nextMoves}, apply its operation, and continue with
 * its {@link PlanMove#remainingPlan}. A plan is immutable, and looks at the machine anew before each operation, so
 * another task may change that in between.
 */
@FunctionalInterface
public interface Plan {
    /**
     * Empty if a needed operation is rejected. A plan that only waits returns a move that {@link PlanMove#isWaiting}.
     */
    List<PlanMove> nextMoves(Machine m, KernelChoices kernel);
}
