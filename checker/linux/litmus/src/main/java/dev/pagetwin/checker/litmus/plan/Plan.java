package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * The operations of the specification that a call of a litmus test still has to take.
 *
 * <p>Whoever runs a plan asks for its {@link #next} moves, picks one, takes that move's operation, and continues with
 * {@link PlanMove#rest}. A plan is immutable, and looks at the machine anew before each operation, so another task may
 * change the machine in between. {@link Plans} has the combinators from which plans are built.
 */
@FunctionalInterface
public interface Plan {
    /**
     * Returns the possible next moves in this state. The list is empty if an operation that the plan needs is not
     * enabled.
     */
    List<PlanMove> next(Machine m, Choosing choosing);
}
