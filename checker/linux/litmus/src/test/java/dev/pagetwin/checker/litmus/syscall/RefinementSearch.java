package dev.pagetwin.checker.litmus.syscall;

import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Walk;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * The result of a breadth-first search of {@link Refinement} states, without symmetry reduction.
 *
 * @param depth every sequence of up to this many steps was checked
 * @param calls how often the oracle accepted each type of call
 */
record RefinementSearch(int states, int depth, boolean exhausted, Map<CallType, Long> calls) {
    private record Node(Refinement state, Node parent, Op op, int depth) {
        String trace() {
            return parent == null ? "" : parent.trace() + "\n" + op;
        }
    }

    /** The operations of a preset that a search or a random run leaves out. */
    static List<OpKind> leftOut(Preset preset) {
        return Walk.alphabet(preset).stream()
                .filter(ops -> !ops.isEmpty())
                .map(ops -> Ops.kindOf(ops.get(0)))
                .filter(KnownOperations.LISTED::isUnknown)
                .toList();
    }

    /** Throws an {@link AssertionError} with a shortest trace if {@code step} does not refine the oracle. */
    static RefinementSearch of(Preset preset, int maxStates, BiFunction<Op, Machine, Outcome> step) {
        return of(preset, KnownOperations.LISTED, maxStates, step);
    }

    /** Searches with the known operations only. Linearization has no calls for the others. */
    static RefinementSearch of(
            Preset preset, KnownOperations known, int maxStates, BiFunction<Op, Machine, Outcome> step) {
        List<Op> ops = Walk.alphabet(preset).stream()
                .flatMap(List::stream)
                .filter(op -> !known.isUnknown(Ops.kindOf(op)))
                .toList();
        Map<CallType, Long> calls = new EnumMap<>(CallType.class);
        Refinement boot = Refinement.boot(preset.bounds());
        Set<Refinement> seen = new HashSet<>(Set.of(boot));
        Deque<Node> queue = new ArrayDeque<>(List.of(new Node(boot, null, null, 0)));
        int depth = 0;
        while (!queue.isEmpty() && seen.size() < maxStates) {
            Node node = queue.remove();
            Machine machine = node.state().machine();
            depth = node.depth();
            for (Op op : ops) {
                if (op.guard(machine) != null) {
                    continue;
                }
                try {
                    Refinement next =
                            node.state().after(op, step.apply(op, machine), type -> calls.merge(type, 1L, Long::sum));
                    if (seen.add(next)) {
                        next.check();
                        queue.add(new Node(next, node, op, depth + 1));
                    }
                } catch (Violation | AssertionError e) {
                    throw new AssertionError(preset.name() + ": " + e.getMessage() + node.trace() + "\n" + op, e);
                }
            }
        }
        return new RefinementSearch(seen.size(), depth, queue.isEmpty(), calls);
    }
}
