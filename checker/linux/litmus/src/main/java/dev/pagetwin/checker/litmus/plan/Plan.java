package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * The operations of the specification that a call of a litmus test still has to run. {@link CallPlans} gives the plan
 * of each call, and {@link Plans} has the combinators from which plans are built.
 *
 * <p>To run a plan, ask for its {@link #nextMoves}, pick one, apply that move's operation, and continue with the move's
 * {@link PlanMove#remainingPlan}. A plan is immutable, and looks at the machine anew before each operation, so another
 * task may change the machine in between.
 */
@FunctionalInterface
public interface Plan {
    /**
     * Returns the possible next moves in this state. The list is empty if an operation that the plan needs is
     * rejected. A plan that only waits for another task returns a move that {@link PlanMove#isWaiting}.
     */
    List<PlanMove> nextMoves(Machine m, KernelChoices kernel);
}
