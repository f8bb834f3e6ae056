package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.report.RunPage.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

public final class SectionVariables {
    /** Begins the heading of a numeric column. */
    static final String NUMERIC = ">";

    private SectionVariables() {}

    public static List<Map<String, Object>> of(List<Section> sections) {
        List<Map<String, Object>> variables = new ArrayList<>();
        for (int i = 0; i < sections.size(); i++) {
            variables.add(ofSection(sections.get(i), i));
        }
        return variables;
    }

    private static Map<String, Object> ofSection(Section section, int number) {
        List<Map<String, Object>> head =
                section.head().stream().map(SectionVariables::ofHeading).toList();
        List<Map<String, Object>> rows =
                section.rows().stream().map(row -> ofRow(row, section.head())).toList();
        return Map.ofEntries(
                Map.entry("id", "part-" + number),
                Map.entry("title", section.title()),
                Map.entry("note", section.note()),
                Map.entry("plot", section.plot()),
                Map.entry("head", head),
                Map.entry("rows", rows),
                Map.entry("table", !rows.isEmpty()));
    }

    private static Map<String, Object> ofHeading(String heading) {
        boolean isNumeric = heading.startsWith(NUMERIC);
        return Map.of("text", isNumeric ? heading.substring(NUMERIC.length()) : heading, "num", isNumeric);
    }

    private static Map<String, Object> ofRow(List<String> row, List<String> headings) {
        List<Map<String, Object>> cells = new ArrayList<>();
        for (int column = 0; column < row.size(); column++) {
            String text = row.get(column);
            // The first cell is the heading of its row, and is never split into lines.
            boolean isFirst = column == 0;
            boolean isMultiLine = !isFirst && text.contains("\n");
            cells.add(Map.ofEntries(
                    Map.entry("text", isMultiLine ? "" : text),
                    Map.entry("lines", isMultiLine ? text.lines().toList() : List.of()),
                    Map.entry("num", headings.get(column).startsWith(NUMERIC)),
                    Map.entry("first", isFirst)));
        }
        return Map.of("cells", cells);
    }
}
