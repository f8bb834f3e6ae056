package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.DiagramState;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the specification's state diagrams in the Mermaid language, for the web site and the manual.
 *
 * <p>A diagram shows the states of one object, such as a PTE or a swap slot. An arrow is a change from one state to
 * another, and is labelled with the operations that cause it.
 */
final class Flowcharts {
    /** More names than this on an arrow make a diagram hard to read. */
    private static final int NAMES_ON_ARROW = 2;

    private final RecordedArrows recorded;

    Flowcharts(RecordedArrows recorded) {
        this.recorded = recorded;
    }

    /**
     * Returns a diagram in the Mermaid language. If the diagram has been compared with real kernels, an arrow that was
     * seen on none of them is dotted.
     */
    String mermaid(Diagram diagram) {
        StringBuilder text = new StringBuilder("flowchart LR\n");
        for (DiagramState state : diagram.states()) {
            text.append("    " + state.id() + "(\"" + state.label().replace(", ", ",<br>") + "\")\n");
        }
        for (Arrow arrow : inDrawingOrder(recorded.traces().arrows(diagram))) {
            boolean dotted = recorded.hasLinuxData(diagram) && !recorded.wasSeenOnLinux(arrow, Sighting.ANY);
            String label = arrow.diagram() == Diagram.OVERVIEW ? functionsLabel(arrow) : operationsLabel(arrow);
            text.append("    " + arrow.from().id() + (dotted ? " -.->" : " -->"));
            text.append("|\"" + label + "\"| " + arrow.to().id() + "\n");
        }
        return text.toString();
    }

    /**
     * Orders the arrows to avoid crossings in Mermaid's layout. An arrow points forward if it leads to a later state in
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

    /** The usual text on an arrow: its most important operations, and "+N" for the number of others. */
    private String operationsLabel(Arrow arrow) {
        List<String> names =
                operationsToName(arrow).limit(NAMES_ON_ARROW).map(OpKind::name).toList();
        int more = recorded.tracesByImportance(arrow).size() - names.size();
        return String.join("<br>", names) + (more == 0 ? "" : " +" + more);
    }

    /**
     * The text on an arrow of the overview. That is the first diagram on the site, where the reader does not know the
     * model's operations yet, so it names their Linux functions instead. If kernels were tested, it names only
     * operations that were seen on them.
     */
    private String functionsLabel(Arrow arrow) {
        return operationsToName(arrow)
                .filter(operation -> recorded.kernels().isEmpty() || recorded.wasSeenOnLinux(arrow, operation.name()))
                .map(OpKind::kernelFunction)
                .distinct()
                .limit(NAMES_ON_ARROW)
                .collect(Collectors.joining("<br>"));
    }

    /** The operations that cause an arrow, the most important first. Those that need SPARC's tags are left out. */
    private Stream<OpKind> operationsToName(Arrow arrow) {
        return recorded.tracesByImportance(arrow).stream()
                .filter(trace -> !trace.isSparcAdi())
                .map(ArrowTrace::operation);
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
