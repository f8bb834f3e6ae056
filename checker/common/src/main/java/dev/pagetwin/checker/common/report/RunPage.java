package dev.pagetwin.checker.common.report;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The HTML report of a run, with links to its counterexamples.
 *
 * @param command the command that ran
 * @param verdict the summary line, starting with a result word and a colon
 * @param notes additional lines
 * @param found the counterexamples and their reports
 * @param sections the remaining sections, in order
 * @param document the {@code --json} output
 */
public record RunPage(
        String command,
        String verdict,
        List<String> notes,
        List<Found> found,
        List<Section> sections,
        Record document) {
    /** The report's file name. */
    public static final String FILE = "index.html";

    /**
     * A link to the HTML report of a counterexample.
     *
     * @param page the report's file name
     * @param breaks the properties that the counterexample breaks
     */
    public record Found(String page, String id, String title, int steps, String breaks) {}

    /**
     * A section of the report.
     *
     * @param plot an SVG chart, or empty
     * @param head the table headings; a leading {@code >} marks a numeric column
     * @param rows the table rows; the table is omitted if empty
     */
    public record Section(String title, String note, String plot, List<String> head, List<List<String>> rows) {}

    /** Renders the HTML. */
    public String html() {
        Map<String, Object> model = new HashMap<>();
        model.put("title", "pagetwin " + command + ": " + word());
        model.put("command", command);
        model.put("verdict", verdict);
        boolean good = word().equals("PASS");
        boolean inconclusive = word().equals("INCONCLUSIVE");
        if (good) {
            model.put("sign", "✓");
            model.put("style-of-verdict", "good");
        } else {
            model.put("sign", inconclusive ? "?" : "✗");
            model.put("style-of-verdict", inconclusive ? "unsure" : "bad");
        }
        model.put("notes", notes);
        model.put("found", found);
        List<Map<String, Object>> parts = new ArrayList<>();
        for (Section section : sections) {
            parts.add(part(section, parts.size()));
        }
        model.put("sections", parts);
        model.put("data", Templates.data(document));
        return Templates.page(RunPage.class, "run", model, "");
    }

    private String word() {
        return verdict.replaceFirst(":.*", "");
    }

    private static Map<String, Object> part(Section section, int number) {
        List<Boolean> numbers =
                section.head().stream().map(name -> name.startsWith(">")).toList();
        List<Map<String, Object>> rows = new ArrayList<>();
        for (List<String> row : section.rows()) {
            List<Map<String, Object>> cells = new ArrayList<>();
            for (int i = 0; i < row.size(); i++) {
                cells.add(Map.of("text", row.get(i), "num", numbers.get(i), "first", i == 0));
            }
            rows.add(Map.of("cells", cells));
        }
        List<Map<String, Object>> head = section.head().stream()
                .map(name -> Map.<String, Object>of("text", name.replaceFirst("^>", ""), "num", name.startsWith(">")))
                .toList();
        return Map.of(
                "id",
                "part-" + number,
                "title",
                section.title(),
                "note",
                section.note(),
                "plot",
                section.plot(),
                "head",
                head,
                "rows",
                rows,
                "table",
                !rows.isEmpty());
    }

    /** The page with another last line, such as the one after a baseline is applied. */
    public String html(String lastLine) {
        return new RunPage(command, lastLine, notes, found, sections, document).html();
    }
}
