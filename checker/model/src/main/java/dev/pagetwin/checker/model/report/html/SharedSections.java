package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.result.RunHtml.Section;
import java.util.List;
import java.util.Map;

/** The sections that {@link HuntPage}, {@link CheckPage} and {@link ExplorePage} share. */
final class SharedSections {
    static final String NO_NOTE = "";
    static final String NO_CHART = "";
    static final List<String> NO_HEADINGS = List.of();
    static final List<List<String>> NO_ROWS = List.of();

    private SharedSections() {}

    static Section propertiesSection(Map<String, Long> preconditions, String where) {
        return new Section(
                "Properties reached",
                "How often a check of each found its precondition met, " + where + " (log scale).",
                Plots.barChart("How often the precondition of each property was met", preconditions),
                List.of("property", ">precondition met"),
                tableRows(preconditions));
    }

    static List<List<String>> tableRows(Map<String, Long> values) {
        return values.entrySet().stream()
                .map(entry -> List.of(entry.getKey(), Plots.withCommas(entry.getValue())))
                .toList();
    }

    static void addThroughputSection(List<Section> sections, Throughput throughput, String unit) {
        Map<String, List<Point>> rates = throughput.rates();
        if (!rates.isEmpty()) {
            sections.add(new Section(
                    "Throughput over time",
                    "Timing varies between runs.",
                    Plots.lineChart("Throughput over time", "seconds", unit, rates),
                    NO_HEADINGS,
                    NO_ROWS));
        }
    }
}
