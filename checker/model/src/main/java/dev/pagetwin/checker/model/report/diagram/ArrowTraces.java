package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One trace for each arrow and operation that causes it. {@link ArrowSearch} needs a CPU minute, so they are stored in
 * a resource. After a header, each line has an arrow, a preset and the steps, separated by tabs, with "; " between the
 * steps.
 */
public final class ArrowTraces {
    public static final String FILE = "arrows.tsv";

    public static final int STATES_PER_PRESET = 10_000;

    /** The diagrams describe arm64, so a trace for SPARC ADI is used only where arm64 has none. */
    static final Comparator<ArrowTrace> PREFERRED = Comparator.comparing(ArrowTrace::isSparcAdi)
            .thenComparingInt(trace -> trace.steps().size());

    private final Map<Arrow, Map<OpKind, ArrowTrace>> traces = new TreeMap<>();

    private ArrowTraces() {}

    public static ArrowTraces search(int states, Progress progress) {
        ArrowTraces found = new ArrowTraces();
        List<Preset> presets = Presets.exhaustible();
        for (int i = 0; i < presets.size(); i++) {
            progress.at("preset " + (i + 1) + " of " + presets.size(), /* steps= */ 0, /* max= */ 0);
            ArrowSearch.run(presets.get(i), states).forEach(found::add);
        }
        return found;
    }

    /** @throws IllegalStateException if the file is out of date, and has a step that its preset no longer allows */
    public static ArrowTraces readRecorded() {
        ArrowTraces recorded = new ArrowTraces();
        Map<String, StepParser> parserByPreset = new HashMap<>();
        for (String line :
                Resource.text(ArrowTraces.class, FILE).lines().skip(1).toList()) {
            String[] fields = line.split("\t");
            Arrow arrow = Arrow.parse(fields[0]);
            StepParser parser = parserByPreset.computeIfAbsent(fields[1], name -> new StepParser(Presets.get(name)));
            recorded.add(new ArrowTrace(arrow, parser.preset, parser.parse(fields[2])));
        }
        return recorded;
    }

    private static final class StepParser {
        final Preset preset;
        private final Map<String, Op> stepsByText;

        StepParser(Preset preset) {
            this.preset = preset;
            this.stepsByText =
                    preset.alphabet().stream().flatMap(List::stream).collect(Collectors.toMap(OpText::of, op -> op));
        }

        List<Op> parse(String stepsText) {
            List<Op> steps = new ArrayList<>();
            for (String text : stepsText.split("; ")) {
                Op op = stepsByText.get(text);
                if (op == null) {
                    throw new IllegalStateException(
                            preset.name() + " has no step '" + text + "'; run pagetwin spec --search");
                }
                steps.add(op);
            }
            return steps;
        }
    }

    private void add(ArrowTrace trace) {
        Comparator<OpKind> inCatalogueOrder = Comparator.comparingInt(Ops.KINDS::indexOf);
        Map<OpKind, ArrowTrace> byOperation =
                traces.computeIfAbsent(trace.arrow(), _ -> new TreeMap<>(inCatalogueOrder));
        byOperation.merge(trace.operation(), trace, BinaryOperator.minBy(PREFERRED));
    }

    public List<Arrow> arrows(Diagram diagram) {
        List<Arrow> arrows = new ArrayList<>(traces.keySet());
        arrows.removeIf(arrow -> arrow.diagram() != diagram);
        return arrows;
    }

    public List<ArrowTrace> tracesOf(Arrow arrow) {
        return List.copyOf(traces.getOrDefault(arrow, Map.of()).values());
    }

    public List<ArrowTrace> all() {
        return traces.values().stream()
                .flatMap(byOperation -> byOperation.values().stream())
                .toList();
    }

    public String text() {
        StringBuilder text = new StringBuilder("arrow\tpreset\tsteps, found by pagetwin spec --search\n");
        for (ArrowTrace trace : all()) {
            String steps = trace.steps().stream().map(OpText::of).collect(Collectors.joining("; "));
            text.append(String.join("\t", trace.arrow().id(), trace.preset().name(), steps))
                    .append('\n');
        }
        return text.toString();
    }

    /**
     * Finds the arrows of the state diagrams, each with a shortest trace, by a breadth-first search of one preset.
     * {@code explore} cannot be reused, since it stores no edges. The specification has no {@code PTE_CONT}, so with
     * contpte the implementation takes each step too.
     */
    private static final class ArrowSearch {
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
         * Expands the first {@code states} states. Returns a shortest trace for each arrow and operation that causes
         * it.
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
}
