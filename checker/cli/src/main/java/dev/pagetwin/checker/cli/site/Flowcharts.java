package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.DiagramState;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.preset.Preset;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the specification's state diagrams in the Mermaid language, for the web site and the manual.
 *
 * <p>A diagram shows the states of one object, such as a PTE or a swap slot. An arrow is a change from one state to
 * another, and is labelled with the operations that cause it. A run <em>takes</em> an arrow if it makes that change. A
 * <em>trace</em> is a shortest run in which one particular operation takes the arrow.
 *
 * @param traces a trace for each arrow and each operation that causes it
 * @param kernels for each tested Linux kernel, the arrows that it was seen to take; may be empty
 */
public record Flowcharts(ArrowTraces traces, List<SeenOnLinux> kernels) {
    /** More names than this on an arrow make a diagram hard to read. */
    private static final int NAMES_ON_ARROW = 2;

    /**
     * The real kernels that were seen to take an arrow through an operation. {@link Sighting#ANY} matches any
     * operation.
     */
    List<SeenOnLinux> kernelsThatTook(Arrow arrow, String operation) {
        Sighting sighting = new Sighting(arrow, operation);
        // programs() has an entry for each pair of arrow and operation that was seen on the kernel.
        return kernels.stream()
                .filter(kernel -> kernel.programs().containsKey(sighting))
                .toList();
    }

    /** The releases of {@link #kernelsThatTook}, such as "6.12, 7.3"; empty if there are none. */
    String releasesThatTook(Arrow arrow, String operation) {
        return kernelsThatTook(arrow, operation).stream()
                .map(SeenOnLinux::release)
                .collect(Collectors.joining(", "));
    }

    /**
     * The traces of an arrow, the most important first. The sort keys are these, and false sorts before true:
     * <ol>
     *   <li>whether the trace needs SPARC ADI (memory tagging on SPARC);
     *   <li>whether its operation is outside the basic set {@link Preset#CORE}: private memory, swap and fork;
     *   <li>whether no real kernel was seen to take the arrow by that operation;
     *   <li>the number of steps.
     * </ol>
     */
    List<ArrowTrace> tracesByImportance(Arrow arrow) {
        return traces.tracesOf(arrow).stream()
                .sorted(Comparator.comparing(ArrowTrace::isSparcAdi)
                        .thenComparing(
                                trace -> !Preset.CORE.contains(trace.operation().path()))
                        .thenComparing(trace ->
                                kernelsThatTook(arrow, trace.operation().name()).isEmpty())
                        .thenComparingInt(trace -> trace.steps().size()))
                .toList();
    }

    /**
     * Returns a diagram in the Mermaid language. If the diagram has been compared with real kernels, an arrow that no
     * kernel was seen to take is dotted.
     */
    public String mermaid(Diagram diagram) {
        StringBuilder text = new StringBuilder("flowchart LR\n");
        for (DiagramState state : diagram.states()) {
            text.append("    " + state.id() + "(\"" + state.label().replace(", ", ",<br>") + "\")\n");
        }
        for (Arrow arrow : inDrawingOrder(traces.arrows(diagram))) {
            boolean isComparedWithLinux =
                    !kernels.isEmpty() && diagram.whyNotCompared().isEmpty();
            boolean dotted =
                    isComparedWithLinux && kernelsThatTook(arrow, Sighting.ANY).isEmpty();
            text.append("    " + arrow.from().id() + (dotted ? " -.->" : " -->"));
            text.append("|\"" + label(arrow) + "\"| " + arrow.to().id() + "\n");
        }
        return text.toString();
    }

    /**
     * Orders the arrows so that none cross in Mermaid's layout. An arrow points forward if it leads to a later state in
     * the enum {@link DiagramState}. The forward arrows come first, by their start, and the longest first among those
     * with the same start. The other arrows follow, in descending order of start and end.
     */
    private static List<Arrow> inDrawingOrder(List<Arrow> arrows) {
        Predicate<Arrow> forward = arrow -> arrow.from().compareTo(arrow.to()) < 0;
        Comparator<Arrow> longestFirst =
                Comparator.comparing(Arrow::from).thenComparing(Arrow::to, Comparator.reverseOrder());
        return Stream.concat(
                        arrows.stream().filter(forward).sorted(longestFirst),
                        arrows.stream().filter(forward.negate()).sorted(Comparator.reverseOrder()))
                .toList();
    }

    /** The text on an arrow: its most important operations, and "+N" for the number of others. */
    private String label(Arrow arrow) {
        List<ArrowTrace> ranked = tracesByImportance(arrow);
        if (arrow.diagram() == Diagram.OVERVIEW) {
            // The overview is the first diagram on the site, where the reader does not know the model's operations yet.
            // So it names their Linux functions instead. If kernels were tested, it names only operations seen on them.
            return ranked.stream()
                    .filter(trace -> !trace.isSparcAdi())
                    .map(ArrowTrace::operation)
                    .filter(operation -> kernels.isEmpty()
                            || !kernelsThatTook(arrow, operation.name()).isEmpty())
                    .map(OpKind::kernelFunction)
                    .distinct()
                    .limit(NAMES_ON_ARROW)
                    .collect(Collectors.joining("<br>"));
        }
        List<String> names = ranked.stream()
                .filter(trace -> !trace.isSparcAdi())
                .limit(NAMES_ON_ARROW)
                .map(trace -> trace.operation().name())
                .toList();
        int more = ranked.size() - names.size();
        return String.join("<br>", names) + (more == 0 ? "" : " +" + more);
    }

    /** Mermaid's JavaScript, which draws the diagrams in the browser, preceded by its licence. */
    static String mermaidScript() {
        String properties = Resource.text(Flowcharts.class, "/META-INF/maven/org.webjars.npm/mermaid/pom.properties");
        // Mermaid comes in a webjar, whose paths contain the version. Take the version from the line "version=...".
        String version = properties.replaceFirst("(?s).*version=(\\S+).*", "$1");
        String webjar = "/META-INF/resources/webjars/mermaid/" + version;
        return "/*\n" + Resource.text(Flowcharts.class, webjar + "/LICENSE") + "*/\n"
                + Resource.text(Flowcharts.class, webjar + "/dist/mermaid.min.js");
    }
}
