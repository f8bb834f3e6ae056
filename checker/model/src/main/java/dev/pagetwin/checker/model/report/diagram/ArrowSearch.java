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
 * Finds out which {@link Arrow}s of the state diagrams occur in one preset, and the shortest steps that lead to each.
 * It searches the specification's states breadth first. For each step, it compares the {@link Projection}s before and
 * after: every object whose diagram state has changed has taken an arrow.
 *
 * <p>The search of {@code explore} cannot be used, because it stores no edges. With contpte, the reference
 * implementation runs too, since only its PTEs have {@code PTE_CONT}.
 */
final class ArrowSearch {
    /**
     * A state that waits to be expanded.
     *
     * @param implementation the reference implementation's state; null without contpte
     * @param steps the steps from boot to this state
     */
    private record Node(
            Machine machine,
            Projection projection,
            @Nullable Snapshot implementation,
            List<Op> steps) {}

    /**
     * What tells two states apart. The specification does not know whether a contpte block is folded (has
     * {@code PTE_CONT}), so that is added.
     */
    private record Visited(Machine machine, List<DiagramState> contpteBlocks) {}

    private record ArrowByOperation(Arrow arrow, Class<? extends Op> operation) {}

    private final Preset preset;
    private final List<Op> operations;
    private final Kernel kernel;
    private final Implementation implementation;
    private final Set<Visited> visited = new HashSet<>();
    private final Queue<Node> queue = new ArrayDeque<>();
    private final Map<ArrowByOperation, ArrowTrace> shortest = new LinkedHashMap<>();

    private ArrowSearch(Preset preset) {
        this.preset = preset;
        // No diagram shows the value of a tag, so stg would only multiply the states.
        this.operations = preset.alphabet().stream()
                .flatMap(List::stream)
                .filter(op -> !(op instanceof Stg))
                .toList();
        this.kernel = Designs.reference().boot(preset.bounds());
        this.implementation = new Implementation(kernel, preset.bounds());
    }

    /**
     * Expands the first {@code states} states of the preset. Returns a shortest trace for each combination of arrow and
     * operation that was seen.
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
        for (Op op : operations) {
            boolean isEnabled = op.guard(node.machine()) == null;
            if (isEnabled) {
                take(node, op);
            }
        }
    }

    /** Takes one step, and keeps its trace for each arrow that this operation has not taken before. */
    private void take(Node node, Op op) {
        Machine after = op.step(node.machine()).machine();
        if (after == node.machine()) {
            return;
        }
        Snapshot snapshot = node.implementation();
        if (snapshot != null) {
            kernel.restore(snapshot);
            implementation.run(op);
            // Copy the implementation's permitted choices into the specification's state.
            after = implementation.withSpreadDirtyBits(after);
        }
        List<Op> steps = new ArrayList<>(node.steps());
        steps.add(op);
        Projection projectionAfter = enqueueIfNew(after, steps);
        for (Arrow arrow : node.projection().arrowsTo(projectionAfter)) {
            shortest.putIfAbsent(new ArrowByOperation(arrow, op.getClass()), new ArrowTrace(arrow, preset, steps));
        }
    }

    /** Queues a state if it is new, and returns its projection. */
    private Projection enqueueIfNew(Machine m, List<Op> steps) {
        boolean contpte = preset.bounds().cont() > 0;
        Projection projection = contpte ? Projection.of(m, implementation.rawPtesByAddress(m)) : Projection.of(m);
        if (visited.add(new Visited(m, projection.statesIn(Diagram.CONTPTE)))) {
            queue.add(new Node(m, projection, contpte ? kernel.snapshot() : null, steps));
        }
        return projection;
    }
}
