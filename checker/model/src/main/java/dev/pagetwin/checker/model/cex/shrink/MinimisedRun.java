package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * The result of shrinking.
 *
 * @param ops the remaining steps; the last one fails
 * @param run their results
 * @param trials the number of runs used
 * @param originalSteps the original number of steps. The result can have more, if {@link RareCalls} replaced a call
 * @param ranOutOfBudget whether the budget ran out, so the result may not be minimal
 */
public record MinimisedRun(List<Op> ops, Run run, long trials, int originalSteps, boolean ranOutOfBudget) {}
