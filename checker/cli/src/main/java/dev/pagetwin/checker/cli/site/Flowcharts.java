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

/** Writes the state diagrams in Mermaid, for the web site and the manual. */
final class Flowcharts {
    /** More names than this on an arrow make a diagram hard to read. */
    private static final int NAMES_ON_ARROW = 2;

    private final RecordedArrows recorded;

    Flowcharts(RecordedArrows recorded) {
        this.recorded = recorded;
    }

    /** If the diagram was compared with real kernels, an arrow that none of them took is dotted. */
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

    /** This order avoids crossings in Mermaid's layout. */
    private static List<Arrow> inDrawingOrder(List<Arrow> arrows) {
        Predicate<Arrow> forward = arrow -> arrow.from().compareTo(arrow.to()) < 0;
        Comparator<Arrow> longestFirst =
                Comparator.comparing(Arrow::from).thenComparing(Arrow::to, Comparator.reverseOrder());
        return Stream.concat(
                        arrows.stream().filter(forward).sorted(longestFirst),
                        arrows.stream().filter(forward.negate()).sorted(Comparator.reverseOrder()))
                .toList();
    }

    private String operationsLabel(Arrow arrow) {
        List<String> names =
                operationsToName(arrow).limit(NAMES_ON_ARROW).map(OpKind::name).toList();
        int more = recorded.tracesByImportance(arrow).size() - names.size();
        return String.join("<br>", names) + (more == 0 ? "" : " +" + more);
    }

    /** Names Linux functions, since the reader of the overview does not know the model's operations yet. */
    private String functionsLabel(Arrow arrow) {
        return operationsToName(arrow)
                .filter(operation -> recorded.kernels().isEmpty() || recorded.wasSeenOnLinux(arrow, operation.name()))
                .map(OpKind::kernelFunction)
                .distinct()
                .limit(NAMES_ON_ARROW)
                .collect(Collectors.joining("<br>"));
    }

    /** The most important come first. */
    private Stream<OpKind> operationsToName(Arrow arrow) {
        return recorded.tracesByImportance(arrow).stream()
                .filter(trace -> !trace.isSparcAdi())
                .map(ArrowTrace::operation);
    }

    static String mermaidScript() {
        String properties = Resource.text(Flowcharts.class, "/META-INF/maven/org.webjars.npm/mermaid/pom.properties");
        // Mermaid comes in a webjar, whose paths contain the version.
        String version = properties.replaceFirst("(?s).*version=(\\S+).*", "$1");
        String webjar = "/META-INF/resources/webjars/mermaid/" + version;
        return "/*\n" + Resource.text(Flowcharts.class, webjar + "/LICENSE") + "*/\n"
                + Resource.text(Flowcharts.class, webjar + "/dist/mermaid.min.js");
    }
}
