package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** The failing steps also fail on the reference, whose core mm every design runs on. So the design is not to blame. */
public final class ReferenceBug extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Bounds bounds;
    private final transient Run run;

    private ReferenceBug(Design design, Bounds bounds, Run run) {
        super("This is a bug of the reference implementation, and not of " + design.name()
                + ", which runs on its code.");
        this.bounds = bounds;
        this.run = run;
    }

    /** @throws ReferenceBug if they also fail without it */
    public static void throwIfReferenceFailsToo(Bounds bounds, Design design, List<Op> ops) {
        if (design == Designs.reference()) {
            return;
        }
        Run run = Run.of(bounds, Designs.reference(), Compare.STATE, ops);
        if (run.divergence() != null) {
            throw new ReferenceBug(design, bounds, run);
        }
    }

    public Bounds bounds() {
        return bounds;
    }

    /** The steps up to the reference's failure. */
    public Run run() {
        return run;
    }
}
