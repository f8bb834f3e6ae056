package dev.pagetwin.checker.litmus.plan;

import dev.pagetwin.spec.Machine;
import java.util.List;

/**
 * What a call still has to do. A plan is immutable, and looks at the machine anew before each operation. So another
 * task or a design may change the machine in between.
 */
@FunctionalInterface
public interface Plan {
    /** The ways to go on from this state; none if an operation that the plan needs is not enabled. */
    List<PlanMove> next(Machine m, Choosing choosing);
}
