package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** A failure that the reference implementation has too. Every design runs on its core mm code, so this is a bug of pagetwin. */
public final class ReferenceBug extends IllegalStateException {
    private static final long serialVersionUID = 1L;
    private static final int STEPS_NAMED = 20;

    private ReferenceBug(String message) {
        super(message);
    }

    /**
     * Checks that failing steps may be blamed on the design.
     *
     * @throws ReferenceBug if they also fail without it
     */
    public static void ruleOut(Bounds bounds, Design design, List<Op> ops) {
        if (design == Designs.reference()) {
            return;
        }
        Run run = Run.of(bounds, Designs.reference(), Compare.STATE, ops);
        Divergence divergence = run.divergence();
        if (divergence != null) {
            throw new ReferenceBug("this is a bug of pagetwin, and not of " + design.name()
                    + ": the reference implementation " + divergence.summary() + ", in " + bounds + ", after "
                    + Phrases.first(
                            STEPS_NAMED,
                            run.ops().stream().map(Object::toString).toList()));
        }
    }
}
