package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;

/**
 * Runs the steps of a simulated workload on the specification and the implementation in lockstep. After each step it
 * records how the tag storage (the memory for MTE tags) is used, so that page allocation policies can be compared. A
 * difference between the two models ends the run with a {@link DivergedException}.
 */
final class PolicyTwin {
    private final Twin twin;
    private final TagStorageUsage usage;
    private long steps;

    /** Creates the specification and the implementation in their initial states. */
    public PolicyTwin(Bounds bounds, Design design) {
        twin = new Twin(bounds, design, Compare.STATE, RunObserver.NONE);
        usage = new TagStorageUsage(bounds);
    }

    /** Ends a run in which the implementation diverged from the specification. */
    public static final class DivergedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final transient Divergence divergence;
        private final transient Op op;

        DivergedException(Divergence divergence, Op op) {
            super(divergence.summary());
            this.divergence = divergence;
            this.op = op;
        }

        /** The mismatch. */
        public Divergence divergence() {
            return divergence;
        }

        /** The diverging operation. */
        public Op op() {
            return op;
        }
    }

    /** The specification's state. */
    public Machine machine() {
        return twin.machine();
    }

    /** Steps so far. */
    public long steps() {
        return steps;
    }

    /** How tag storage was used so far. */
    public TagStorageUsage usage() {
        return usage;
    }

    /**
     * Applies an operation to specification and implementation.
     *
     * @throws DivergedException if they disagree
     */
    public Result step(Op op) {
        steps++;
        Divergence divergence = twin.step(op);
        if (divergence != null) {
            throw new DivergedException(divergence, op);
        }
        usage.sample(twin.machine());
        return twin.result();
    }

    /**
     * Takes a step that has to succeed.
     *
     * @throws IllegalStateException if the step is rejected or fails
     * @throws DivergedException if specification and implementation disagree
     */
    public void stepMustSucceed(Op op) {
        Result result = step(op);
        if (!(result instanceof Result.Ok)) {
            throw new IllegalStateException(op + " is " + result.text());
        }
    }
}
