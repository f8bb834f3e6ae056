package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds out which arrows to draw in the state diagrams. A diagram follows one kind of object, such as a PTE. An
 * {@link Arrow} is a change of that object's state, such as "present" to "swap entry". For each arrow, the search also
 * finds a shortest sequence of steps that ends with that change.
 *
 * <p>The search is breadth first, over the specification's states in one <em>preset</em> (a machine size with a set of
 * operations). A {@link Projection} holds the diagram state of every object. Comparing the projections before and after
 * a step gives that step's arrows. The search of the command {@code explore} cannot be reused, since it stores no
 * edges.
 *
 * <p>The specification has no {@code PTE_CONT} bit. So in a preset with contpte, the implementation takes each step
 * too.
 */
final class ArrowSearch {
    /**
     * A state that waits to be expanded.
     *
     * @param machine the specification's state
     * @param kernelSnapshot the implementation's state; null without contpte
     * @param steps the steps from boot to this state
     */
    private record Node(
            Machine machine,
            Projection projection,
            @Nullable Snapshot kernelSnapshot,
            List<Op> steps) {}

    /**
     * The key of a visited state. Besides the specification's state, it says which contpte blocks are folded (have
     * {@code PTE_CONT}) in the implementation.
     */
    private record Visited(Machine machine, List<DiagramState> contpteBlocks) {}

    private record ArrowByOperation(Arrow arrow, Class<? extends Op> operation) {}

    private final Preset preset;

    /** Every step that the preset allows, except {@code stg}: each operation with each combination of arguments. */
    private final List<Op> possibleSteps;

    /** The implementation's state. Before each step, it is restored from the snapshot in a {@link Node}. */
    private final Kernel kernel;

    /** Runs steps on {@link #kernel}. */
    private final Implementation implementation;

    private final Set<Visited> visited = new HashSet<>();
    private final Queue<Node> queue = new ArrayDeque<>();
    private final Map<ArrowByOperation, ArrowTrace> shortest = new LinkedHashMap<>();

    private ArrowSearch(Preset preset) {
        this.preset = preset;
        // Leave out stg, which stores a tag. No diagram shows the value of a tag, so it would only multiply the states.
        this.possibleSteps = preset.alphabet().stream()
                .flatMap(List::stream)
                .filter(op -> !(op instanceof Stg))
                .toList();
        this.kernel = Designs.reference().boot(preset.bounds());
        this.implementation = new Implementation(kernel, preset.bounds());
    }

    /**
     * Expands the first {@code states} states of the preset. For each pair of an arrow and an operation that causes it,
     * returns a shortest <em>trace</em>: the steps from boot up to that operation.
     */
    static List<ArrowTrace> run(Preset preset, int states) {
        ArrowSearch search = new ArrowSearch(preset);
        search.enqueueIfNew(Machine.boot(preset.bounds()), List.of());
        for (int i = 0; i < states && !search.queue.isEmpty(); i++) {
            search.expand(search.queue.remove());
        }
        return List.copyOf(search.shortest.values());
    }

    /** Takes each step that the state allows. */
    private void expand(Node node) {
        for (Op op : possibleSteps) {
            boolean isEnabled = op.guard(node.machine()) == null;
            if (isEnabled) {
                take(node, op);
            }
        }
    }

    /**
     * Takes one step. If it is the first step of its operation to cause an arrow, records its trace as the shortest.
     */
    private void take(Node node, Op op) {
        Machine after = op.step(node.machine()).machine();
        boolean changesNothing = after == node.machine();
        if (changesNothing) {
            return;
        }
        Snapshot snapshot = node.kernelSnapshot();
        if (snapshot != null) {
            kernel.restore(snapshot);
            implementation.run(op);
            // A write to one page of a contpte block may make the block's other PTEs dirty too. Copy any such dirty
            // bits from the implementation into the specification's state.
            after = implementation.withSpreadDirtyBits(after);
        }
        List<Op> steps = new ArrayList<>(node.steps());
        steps.add(op);
        Projection projectionAfter = enqueueIfNew(after, steps);
        for (Arrow arrow : node.projection().arrowsTo(projectionAfter)) {
            shortest.putIfAbsent(new ArrowByOperation(arrow, op.getClass()), new ArrowTrace(arrow, preset, steps));
        }
    }

    /**
     * Queues a state if it is new, and returns its projection. With contpte, {@link #kernel} must be in the state after
     * the same steps, since the implementation's half of the state is read from there.
     */
    private Projection enqueueIfNew(Machine m, List<Op> steps) {
        boolean contpte = preset.bounds().cont() > 0;
        Projection projection = contpte ? Projection.of(m, implementation.rawPtesByAddress(m)) : Projection.of(m);
        if (visited.add(new Visited(m, projection.statesIn(Diagram.CONTPTE)))) {
            queue.add(new Node(m, projection, contpte ? kernel.snapshot() : null, steps));
        }
        return projection;
    }
}
