package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.refinement.Refinement;

/** Selects how strictly a {@link Twin} compares the implementation with the specification after each step. */
public enum Compare {
    /** Results, states, invariants, hardware event monitors and the implementation's internal consistency. */
    STATE,
    /** Only the promises. Where {@link Refinement} leaves a choice to the design, the specification follows it. */
    REFINEMENT,
    /** Only the results of steps, also those of the kernel's internal steps. */
    RESULTS,
    /** {@link #REFINEMENT}, and the {@link LivenessCheck} of the state after each step. */
    PROGRESS;

    /** Whether a design may make its own legal choices, which the specification then follows. */
    public boolean permitsDesignChoices() {
        return this == REFINEMENT || this == PROGRESS;
    }
}
