package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The <i>arrows</i> that a system call must have taken to reach some state. An arrow is a change of a page's state, as
 * drawn in the model's state diagrams.
 *
 * <p>We see Linux's pages only after a call, and must infer what happened during it. Suppose that the model has two
 * paths to the state in which Linux has ended. One takes the arrows X and Y, and the other X and Z. Then only X is
 * <i>sure</i>: Linux has taken it on either path.
 *
 * @param sightings each is an arrow together with the operation that took it
 */
record SureArrows(Set<Sighting> sightings) {
    static final SureArrows NONE = new SureArrows(Set.of());

    /** Extends a path by one operation, which takes these arrows. */
    SureArrows plus(List<Arrow> arrows, Op op) {
        Set<Sighting> extended = new HashSet<>(sightings);
        for (Arrow arrow : arrows) {
            // Another path may take the same arrow by another operation. Then the sighting with ANY is still sure,
            // although the one with the operation's name is not.
            extended.add(new Sighting(arrow, Sighting.ANY));
            extended.add(new Sighting(arrow, Ops.kindOf(op).name()));
        }
        return new SureArrows(extended);
    }

    /** What is sure if the call may have taken either this path or the other. */
    SureArrows commonWith(SureArrows other) {
        Set<Sighting> common = new HashSet<>(sightings);
        common.retainAll(other.sightings);
        return new SureArrows(common);
    }

    boolean containsAll(SureArrows other) {
        return sightings.containsAll(other.sightings);
    }
}
