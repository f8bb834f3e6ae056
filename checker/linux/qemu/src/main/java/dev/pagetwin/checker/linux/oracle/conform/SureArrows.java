package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The arrows of the model's state diagrams that a call must have taken. Linux's pages are seen only after the call, so
 * an arrow is sure only if every path to that state takes it.
 */
record SureArrows(Set<Sighting> sightings) {
    static final SureArrows NONE = new SureArrows(Set.of());

    SureArrows plus(List<Arrow> arrows, Op op) {
        Set<Sighting> extended = new HashSet<>(sightings);
        for (Arrow arrow : arrows) {
            // Another path may take the same arrow by another operation, and then only ANY is sure.
            extended.add(new Sighting(arrow, Sighting.ANY));
            extended.add(new Sighting(arrow, Ops.kindOf(op).name()));
        }
        return new SureArrows(extended);
    }

    SureArrows commonWith(SureArrows other) {
        Set<Sighting> common = new HashSet<>(sightings);
        common.retainAll(other.sightings);
        return new SureArrows(common);
    }

    boolean containsAll(SureArrows other) {
        return sightings.containsAll(other.sightings);
    }
}
