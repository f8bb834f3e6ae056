package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * Holds the arrows of all state diagrams, with examples. An {@link Arrow} is a change of one object's state, such as a
 * PTE that goes from "present" to "swap entry". Several operations may cause the same arrow. For each of them there is
 * one {@link ArrowTrace}: steps from boot that end with that operation causing the arrow. It is the shortest that the
 * search has found, except that arm64 is preferred to SPARC ADI.
 *
 * <p>{@link ArrowSearch} needs a CPU minute to find the traces, so they are stored in the resource {@value #FILE}.
 * After a header, each line of that file is one trace. Its three fields are separated by tabs: the arrow, the
 * <em>preset</em> (the machine configuration on which the steps run), and the steps with "; " between them.
 */
public final class ArrowTraces {
    /** The name of the resource. */
    public static final String FILE = "arrows.tsv";

    /** The search that generates {@value #FILE} expands this many states of each preset. */
    public static final int STATES_PER_PRESET = 10_000;

    /**
     * Orders the traces of one arrow, best first. The diagrams describe arm64, so a trace for SPARC ADI is used only
     * where arm64 has none. Otherwise the shorter trace is better.
     */
    static final Comparator<ArrowTrace> PREFERRED = Comparator.comparing(ArrowTrace::isSparcAdi)
            .thenComparingInt(trace -> trace.steps().size());

    private final Map<Arrow, Map<OpKind, ArrowTrace>> traces = new TreeMap<>();

    private ArrowTraces() {}

    /** Searches each preset of {@link Presets#exhaustible}, but only its first {@code states} states. */
    public static ArrowTraces search(int states, Progress progress) {
        ArrowTraces found = new ArrowTraces();
        List<Preset> presets = Presets.exhaustible();
        for (int i = 0; i < presets.size(); i++) {
            // There is no count of steps to report here, only the label.
            progress.at("preset " + (i + 1) + " of " + presets.size(), /* steps= */ 0, /* max= */ 0);
            ArrowSearch.run(presets.get(i), states).forEach(found::add);
        }
        return found;
    }

    /**
     * Reads {@value #FILE}.
     *
     * @throws IllegalStateException if the file is out of date, and has a step that its preset no longer allows
     */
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

    /** Parses the steps of one preset, by looking up their text among all steps that the preset allows. */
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

    /** Keeps a trace unless a better one is known for its arrow and operation. */
    private void add(ArrowTrace trace) {
        Comparator<OpKind> inCatalogueOrder = Comparator.comparingInt(Ops.KINDS::indexOf);
        Map<OpKind, ArrowTrace> byOperation =
                traces.computeIfAbsent(trace.arrow(), _ -> new TreeMap<>(inCatalogueOrder));
        byOperation.merge(trace.operation(), trace, BinaryOperator.minBy(PREFERRED));
    }

    /** The arrows of a diagram, in the order of its states. */
    public List<Arrow> arrows(Diagram diagram) {
        List<Arrow> arrows = new ArrayList<>(traces.keySet());
        arrows.removeIf(arrow -> arrow.diagram() != diagram);
        return arrows;
    }

    /** One trace for each operation that causes the arrow, in the order of {@link Ops#KINDS}. */
    public List<ArrowTrace> tracesOf(Arrow arrow) {
        return List.copyOf(traces.getOrDefault(arrow, Map.of()).values());
    }

    /** The traces of all arrows. */
    public List<ArrowTrace> all() {
        return traces.values().stream()
                .flatMap(byOperation -> byOperation.values().stream())
                .toList();
    }

    /** The content of {@value #FILE}. */
    public String text() {
        StringBuilder text = new StringBuilder("arrow\tpreset\tsteps, found by pagetwin spec --search\n");
        for (ArrowTrace trace : all()) {
            String steps = trace.steps().stream().map(OpText::of).collect(Collectors.joining("; "));
            text.append(String.join("\t", trace.arrow().id(), trace.preset().name(), steps))
                    .append('\n');
        }
        return text.toString();
    }
}
