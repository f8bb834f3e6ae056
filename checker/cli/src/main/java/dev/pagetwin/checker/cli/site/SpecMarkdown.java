package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Fills in the parts of a Markdown page between the comments {@code generated: NAME} and {@code end}. */
public final class SpecMarkdown {
    /** The pages with such parts, relative to the checkout. */
    public static final List<String> PAGES = List.of("README.md", "spec/README.md");

    private static final Pattern BLOCK =
            Pattern.compile("(?s)<!-- generated: (\\S+) -->\\n.*?(<!-- end -->|<!-- generated:|\\z)");

    private static final Set<String> MAIN_PROPERTIES =
            Set.of("ProgramReadsItsTags", "NoLostTags", "NoLeakedTagStorage", "ContpteBlockIsWhole");

    private final Flowcharts charts;

    public SpecMarkdown(ArrowTraces traces) {
        this.charts = new Flowcharts(traces, SeenOnLinux.recorded());
    }

    /**
     * Returns the page's text with every generated part current.
     *
     * @throws BadInput if a part has an unknown name or no end
     */
    public String updated(String page) {
        return BLOCK.matcher(page).replaceAll(block -> {
            String name = String.valueOf(block.group(1));
            if (!block.group().endsWith("<!-- end -->")) {
                throw new BadInput("found 'generated: " + name + "' without an end, expected <!-- end -->");
            }
            return Matcher.quoteReplacement("<!-- generated: " + name + " -->\n" + part(name) + "\n<!-- end -->");
        });
    }

    private String part(String name) {
        for (Diagram diagram : Diagram.values()) {
            if (diagram.id().equals(name)) {
                return diagram == Diagram.OVERVIEW ? drawing(diagram) : section(diagram);
            }
        }
        return switch (name) {
            case "example" -> SwapExample.table().markdown();
            case "functions" -> functions();
            case "main-properties" -> mainProperties();
            case "properties" -> properties();
            case "sizes" -> new CheckedSizes().bySubject().markdown();
            case "linux" -> seenOnLinux();
            default -> throw new BadInput("found 'generated: " + name + "', expected the name of a diagram or table");
        };
    }

    private String drawing(Diagram diagram) {
        return "```mermaid\n" + charts.mermaid(diagram) + "```\n";
    }

    private String section(Diagram diagram) {
        StringBuilder text = new StringBuilder(diagram.introduction() + "\n\n" + drawing(diagram) + "\n");
        diagram.states().forEach(state -> text.append("- **" + state.label() + "**: " + state.meaning() + "\n"));
        SpecTable arrows = new SpecTable("arrow", "operations", "seen on Linux");
        for (Arrow arrow : charts.traces().arrows(diagram)) {
            String operations = charts.ranked(arrow).stream()
                    .map(trace -> "`" + trace.operation() + "`" + (trace.adi() ? " (ADI)" : ""))
                    .collect(Collectors.joining(", "));
            String releases = charts.releases(arrow, Sighting.ANY);
            String unseen = diagram.whyNotCompared().isEmpty() ? "no" : "not compared";
            arrows.add(arrow.label(), operations, releases.isEmpty() ? unseen : releases);
        }
        return text + "\n" + folded("The operations of each arrow", arrows);
    }

    /** The functions of the example are open, and the complete table is folded. */
    private static String functions() {
        SpecTable example = new SpecTable("Linux", "operations");
        SpecTable complete = new SpecTable("Linux", "operations");
        SwapExample.run().steps().stream()
                .map(step -> Ops.kindOf(step.op()).kernelFunction())
                .filter(function -> !function.isEmpty())
                .distinct()
                .forEach(function -> addFunction(example, function));
        Ops.KINDS.stream()
                .map(OpKind::kernelFunction)
                .distinct()
                .sorted()
                .forEach(function -> addFunction(complete, function));
        return example.markdown() + "\n"
                + folded("All " + Ops.KINDS.size() + " operations, by kernel function", complete);
    }

    private static void addFunction(SpecTable table, String function) {
        String links = Ops.KINDS.stream()
                .filter(kind -> kind.kernelFunction().equals(function))
                .map(kind -> "[" + kind + "](src/main/java/"
                        + kind.type().getNestHost().getName().replace('.', '/') + ".java)")
                .collect(Collectors.joining(", "));
        table.add(function.isEmpty() ? "an access by a CPU or device" : "`" + function + "`", links);
    }

    private static String mainProperties() {
        return table(BrokenProperty.byKind().values().stream()
                        .flatMap(List::stream)
                        .filter(property -> MAIN_PROPERTIES.contains(property.name()))
                        .toList())
                .markdown();
    }

    private static String properties() {
        List<String> tables = new ArrayList<>();
        BrokenProperty.byKind()
                .forEach((kind, properties) ->
                        tables.add(folded("The " + properties.size() + " " + kind, table(properties))));
        return String.join("\n", tables);
    }

    private static SpecTable table(List<BrokenProperty> properties) {
        SpecTable table = new SpecTable("property", "meaning");
        for (BrokenProperty property : properties) {
            table.add("[" + property.name() + "](../counterexamples/" + property.file() + ")", property.sentence());
        }
        return table;
    }

    private String seenOnLinux() {
        List<String> headings = new ArrayList<>(List.of("diagram", "arrows"));
        charts.kernels().forEach(kernel -> headings.add("seen on " + kernel.release()));
        List<List<String>> rows = new ArrayList<>();
        for (Diagram diagram : Diagram.values()) {
            List<Arrow> arrows = charts.traces().arrows(diagram);
            List<String> row = new ArrayList<>(List.of(diagram.title(), String.valueOf(arrows.size())));
            for (SeenOnLinux kernel : charts.kernels()) {
                long seen = arrows.stream()
                        .filter(arrow -> charts.seenOn(arrow, Sighting.ANY).contains(kernel))
                        .count();
                row.add(diagram.whyNotCompared().isEmpty() ? String.valueOf(seen) : "not compared");
            }
            rows.add(row);
        }
        return new SpecTable(headings, rows).markdown();
    }

    private static String folded(String summary, SpecTable table) {
        return "<details><summary>" + summary + "</summary>\n\n" + table.markdown() + "\n</details>\n";
    }
}
