package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/** Runs operations on the twin until the first divergence. Must be deterministic. */
@FunctionalInterface
public interface Trial {
    Run run(List<Op> ops);
}
