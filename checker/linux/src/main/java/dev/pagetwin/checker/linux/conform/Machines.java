package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The states that the model may be in, and the ways to advance them all. Only the guards and steps of the specification
 * change a state. An operation is given by its type and its first arguments; {@link OpChoices} supplies the others.
 */
record Machines(Set<Machine> states, OpChoices choices) {
    /** The model at boot, restricted to the operations of a release. */
    static Machines boot(Bounds bounds, Predicate<Op> release) {
        return new Machines(Set.of(Machine.boot(bounds)), new OpChoices(bounds, release));
    }

    boolean isEmpty() {
        return states.isEmpty();
    }

    /** Takes an operation. A state in which it is not enabled is dropped. */
    Machines take(Class<? extends Op> type, Object... leading) {
        Set<Machine> next = new LinkedHashSet<>();
        for (Machine m : states) {
            for (Op op : choices.enabled(m, type, List.of(leading))) {
                next.add(op.step(m).machine());
            }
        }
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
        return next.states.equals(states) ? this : next.repeat(steps);
    }

    Machines or(Machines other) {
        Set<Machine> union = new LinkedHashSet<>(states);
        union.addAll(other.states);
        return new Machines(union, choices);
    }

    Machines where(Predicate<Machine> test) {
        Set<Machine> kept = new LinkedHashSet<>(states);
        kept.removeIf(test.negate());
        return new Machines(kept, choices);
    }

    /** Advances each state by itself. The function gets it twice: as a set of one to advance, and to look at. */
    Machines each(BiFunction<Machines, Machine, Machines> steps) {
        Set<Machine> next = new LinkedHashSet<>();
        for (Machine m : states) {
            next.addAll(steps.apply(new Machines(Set.of(m), choices), m).states);
        }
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
