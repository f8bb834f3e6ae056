package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.RunHtml.Section;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

public final class SectionVariables {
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
        boolean isNumeric = heading.startsWith(Section.NUMERIC);
        return Map.of("text", isNumeric ? heading.substring(Section.NUMERIC.length()) : heading, "num", isNumeric);
    }

    private static Map<String, Object> ofRow(List<String> row, List<String> headings) {
        List<Map<String, Object>> cells = new ArrayList<>();
        for (int column = 0; column < row.size(); column++) {
            boolean isNumeric = headings.get(column).startsWith(Section.NUMERIC);
            cells.add(Map.of("text", row.get(column), "num", isNumeric, "first", column == 0));
        }
        return Map.of("cells", cells);
    }
}
