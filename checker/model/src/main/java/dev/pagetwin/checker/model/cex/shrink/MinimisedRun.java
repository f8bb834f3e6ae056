package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** The result of shrinking, which can be longer than {@code originalSteps} if {@link RareCalls} replaced a call. */
public record MinimisedRun(List<Op> ops, Run run, long trials, int originalSteps, boolean ranOutOfBudget) {}
