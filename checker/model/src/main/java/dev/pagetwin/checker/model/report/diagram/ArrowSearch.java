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
 * Finds the arrows of the state diagrams, each with a shortest trace, by a breadth-first search of one preset.
 * {@code explore} cannot be reused, since it stores no edges. The specification has no {@code PTE_CONT}, so with
 * contpte the implementation takes each step too.
 */
final class ArrowSearch {
    /** {@code kernelSnapshot} is null without contpte. */
    private record Node(
            Machine machine,
            Projection projection,
            @Nullable Snapshot kernelSnapshot,
            List<Op> steps) {}

    /** The key also says which contpte blocks the implementation has folded. */
    private record Visited(Machine machine, List<DiagramState> contpteBlocks) {}

    private record ArrowByOperation(Arrow arrow, Class<? extends Op> operation) {}

    private final Preset preset;

    private final List<Op> possibleSteps;

    private final Kernel kernel;

    private final Implementation implementation;

    private final Set<Visited> visited = new HashSet<>();
    private final Queue<Node> queue = new ArrayDeque<>();
    private final Map<ArrowByOperation, ArrowTrace> shortest = new LinkedHashMap<>();

    private ArrowSearch(Preset preset) {
        this.preset = preset;
        // No diagram shows the value of a tag, so stg would only multiply the states.
        this.possibleSteps = preset.alphabet().stream()
                .flatMap(List::stream)
                .filter(op -> !(op instanceof Stg))
                .toList();
        this.kernel = Designs.reference().boot(preset.bounds());
        this.implementation = new Implementation(kernel, preset.bounds());
    }

    /**
     * Expands the first {@code states} states. Returns a shortest trace for each arrow and operation that causes it.
     */
    static List<ArrowTrace> run(Preset preset, int states) {
        ArrowSearch search = new ArrowSearch(preset);
        search.enqueueIfNew(Machine.boot(preset.bounds()), List.of());
        for (int i = 0; i < states && !search.queue.isEmpty(); i++) {
            search.expand(search.queue.remove());
        }
        return List.copyOf(search.shortest.values());
    }

    private void expand(Node node) {
        for (Op op : possibleSteps) {
            boolean isEnabled = op.guard(node.machine()) == null;
            if (isEnabled) {
                take(node, op);
            }
        }
    }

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
            // A write to one page of a contpte block may make the block's other PTEs dirty too.
            after = implementation.withSpreadDirtyBits(after);
        }
        List<Op> steps = new ArrayList<>(node.steps());
        steps.add(op);
        Projection projectionAfter = enqueueIfNew(after, steps);
        for (Arrow arrow : node.projection().arrowsTo(projectionAfter)) {
            shortest.putIfAbsent(new ArrowByOperation(arrow, op.getClass()), new ArrowTrace(arrow, preset, steps));
        }
    }

    /** With contpte, {@link #kernel} must be in the state after the same steps, since its PTEs are read. */
    private Projection enqueueIfNew(Machine m, List<Op> steps) {
        boolean contpte = preset.bounds().cont() > 0;
        Projection projection = contpte ? Projection.of(m, implementation.rawPtesByAddress(m)) : Projection.of(m);
        if (visited.add(new Visited(m, projection.statesIn(Diagram.CONTPTE)))) {
            queue.add(new Node(m, projection, contpte ? kernel.snapshot() : null, steps));
        }
        return projection;
    }
}
