package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.refinement.Refinement;

/** The scope of the comparison after each step. */
public enum Compare {
    /** Results, states, invariants, hardware event monitors and the implementation's internal consistency. */
    STATE,
    /**
     * Only what every design must guarantee, such as that no tag is lost. Where {@link Refinement} leaves a choice to
     * the design, the specification follows that choice.
     */
    REFINEMENT,
    /** Only the results of steps, the kernel's own included. For seeded bugs. */
    RESULTS,
    /**
     * {@link #REFINEMENT}, and the {@link LivenessCheck} of the state after each step. For counterexamples of progress.
     */
    PROGRESS;

    /** Whether the specification adopts a design's choices. */
    public boolean refines() {
        return this == REFINEMENT || this == PROGRESS;
    }
}
