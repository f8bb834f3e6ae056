package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.checker.model.diagram.Arrow;
import dev.pagetwin.checker.model.diagram.Projection;
import dev.pagetwin.checker.model.diagram.Sighting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.plan.Choosing;
import dev.pagetwin.spec.plan.Move;
import dev.pagetwin.spec.plan.Plan;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The states that the model may be in, and how a call advances them all.
 *
 * @param taken for each state, the arrows that all ways to it have taken since the call began
 */
record Machines(Map<Machine, Set<Sighting>> taken, Choosing choices) {
    /** A state within a call. */
    private record Point(Machine machine, Plan rest) {}

    /** The model at boot, restricted to the operations of a release. */
    static Machines boot(Bounds bounds, Predicate<Op> release) {
        return new Machines(Map.of(Machine.boot(bounds), Set.of()), Choosing.everyPolicy(release));
    }

    Set<Machine> states() {
        return Collections.unmodifiableSet(taken.keySet());
    }

    /** The same states at the start of a new call. */
    Machines beforeNextCall() {
        Map<Machine, Set<Sighting>> fresh = new LinkedHashMap<>(taken);
        fresh.replaceAll((m, arrows) -> Set.of());
        return new Machines(fresh, choices);
    }

    /** The arrows that the call has taken, whichever state the model is in. */
    Set<Sighting> surelyTaken() {
        return taken.values().stream().reduce(Machines::common).orElse(Set.of());
    }

    private static Set<Sighting> common(Set<Sighting> first, Set<Sighting> second) {
        Set<Sighting> intersection = new HashSet<>(first);
        intersection.retainAll(second);
        return intersection;
    }

    /** Every state in which a plan may end. */
    Machines after(Plan plan) {
        Map<Machine, Set<Sighting>> ends = new LinkedHashMap<>();
        Map<Point, Set<Sighting>> reached = new HashMap<>();
        taken.forEach((m, arrows) -> follow(new Point(m, plan), arrows, reached, ends));
        return new Machines(ends, choices);
    }

    private void follow(
            Point point, Set<Sighting> arrows, Map<Point, Set<Sighting>> reached, Map<Machine, Set<Sighting>> ends) {
        Set<Sighting> known = reached.get(point);
        if (known != null && arrows.containsAll(known)) {
            return;
        }
        Set<Sighting> sure = known == null ? arrows : common(known, arrows);
        reached.put(point, sure);
        Machine m = point.machine();
        for (Move move : point.rest().next(m, choices)) {
            Op op = move.op();
            if (op != null) {
                Machine after = op.step(m).machine();
                Set<Sighting> longer = new HashSet<>(sure);
                for (Arrow arrow : Projection.of(m).arrowsTo(Projection.of(after))) {
                    longer.add(new Sighting(arrow, Sighting.ANY));
                    longer.add(new Sighting(arrow, Ops.kindOf(op).name()));
                }
                follow(new Point(after, move.rest()), longer, reached, ends);
            } else if (!move.waits() && !move.leavesModel()) {
                ends.merge(m, sure, Machines::common);
            }
        }
    }

    Machines where(Predicate<Machine> test) {
        Map<Machine, Set<Sighting>> kept = new LinkedHashMap<>(taken);
        kept.keySet().removeIf(test.negate());
        return new Machines(kept, choices);
    }
}
