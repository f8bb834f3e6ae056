package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.checker.model.diagram.Arrow;
import dev.pagetwin.checker.model.diagram.Projection;
import dev.pagetwin.checker.model.diagram.Sighting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The states that the model may be in, and the ways to advance them all. Only the guards and steps of the specification
 * change a state. An operation is given by its type and its first arguments; {@link OpChoices} supplies the others.
 *
 * @param taken for each state, the arrows that all ways to it have taken since the call began
 */
record Machines(Map<Machine, Set<Sighting>> taken, OpChoices choices) {
    /** The model at boot, restricted to the operations of a release. */
    static Machines boot(Bounds bounds, Predicate<Op> release) {
        return new Machines(Map.of(Machine.boot(bounds), Set.of()), new OpChoices(bounds, release));
    }

    Set<Machine> states() {
        return Collections.unmodifiableSet(taken.keySet());
    }

    boolean isEmpty() {
        return taken.isEmpty();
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

    /** Takes an operation. A state in which it is not enabled is dropped. */
    Machines take(Class<? extends Op> type, Object... leading) {
        Map<Machine, Set<Sighting>> next = new LinkedHashMap<>();
        taken.forEach((m, earlier) -> {
            for (Op op : choices.enabled(m, type, List.of(leading))) {
                Machine after = op.step(m).machine();
                Set<Sighting> arrows = new HashSet<>(earlier);
                for (Arrow arrow : Projection.of(m).arrowsTo(Projection.of(after))) {
                    arrows.add(new Sighting(arrow, Sighting.ANY));
                    arrows.add(new Sighting(arrow, Ops.kindOf(type).name()));
                }
                next.merge(after, arrows, Machines::common);
            }
        });
        return new Machines(next, choices);
    }

    /** Takes an operation where it is enabled, and leaves the other states as they are. */
    Machines attempt(Class<? extends Op> type, Object... leading) {
        return each((single, m) -> {
            Machines next = single.take(type, leading);
            return next.isEmpty() ? single : next;
        });
    }

    /** Takes an operation, or does not: that is the kernel's policy. */
    Machines maybe(Class<? extends Op> type, Object... leading) {
        return or(take(type, leading));
    }

    /** Takes an operation until it changes nothing more. */
    Machines repeat(Class<? extends Op> type, Object... leading) {
        return repeat(now -> now.attempt(type, leading));
    }

    /** Takes some steps until they change nothing more. */
    Machines repeat(UnaryOperator<Machines> steps) {
        Machines next = steps.apply(this);
        return next.states().equals(states()) ? this : next.repeat(steps);
    }

    Machines or(Machines other) {
        Map<Machine, Set<Sighting>> union = new LinkedHashMap<>(taken);
        other.addTo(union);
        return new Machines(union, choices);
    }

    private void addTo(Map<Machine, Set<Sighting>> union) {
        taken.forEach((m, arrows) -> union.merge(m, arrows, Machines::common));
    }

    Machines where(Predicate<Machine> test) {
        Map<Machine, Set<Sighting>> kept = new LinkedHashMap<>(taken);
        kept.keySet().removeIf(test.negate());
        return new Machines(kept, choices);
    }

    /** Advances each state by itself. The function gets it twice: as a set of one to advance, and to look at. */
    Machines each(BiFunction<Machines, Machine, Machines> steps) {
        Map<Machine, Set<Sighting>> next = new LinkedHashMap<>();
        taken.forEach((m, arrows) ->
                steps.apply(new Machines(Map.of(m, arrows), choices), m).addTo(next));
        return new Machines(next, choices);
    }

    /** Takes some steps for each item in turn, such as each folio that a state has at the start. */
    <T> Machines forEach(Function<Machine, List<T>> items, BiFunction<Machines, T, Machines> steps) {
        return each((single, m) -> {
            Machines now = single;
            for (T item : items.apply(m)) {
                now = steps.apply(now, item);
            }
            return now;
        });
    }
}
