package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * The HTML report of one run of a pagetwin command, with links to the counterexamples that it has found.
 *
 * @param command the name of the command, such as {@code check}
 * @param lastLine the last line that the command prints: its verdict, such as PASS, and the reason
 * @param notes further lines of text about the run
 * @param found a link to each counterexample's own report
 * @param sections the tables and charts of the report, in order
 * @param document the data that {@code --json} prints, which is also embedded in the page
 */
public record RunPage(
        String command,
        VerdictLine lastLine,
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
     * @param rows the table rows; the table is omitted if empty. A cell of several lines keeps its layout
     */
    public record Section(String title, String note, String plot, List<String> head, List<List<String>> rows) {
        /**
         * A section for each litmus test among the tests. Other tests have no table of outcomes, and get no section.
         */
        public static List<Section> ofOutcomes(List<TestResult> tests) {
            List<Section> sections = new ArrayList<>();
            for (TestResult test : tests) {
                OutcomeRows table = test.outcomes();
                if (table != null) {
                    sections.add(of(test.name(), table));
                }
            }
            return sections;
        }

        /**
         * The table of a litmus test, which is a short program of system calls that is run many times. An outcome is
         * the set of values that one run observed. There is a row for each outcome, and a column for each design or
         * kernel that was tested. A cell counts the runs that had the outcome.
         */
        private static Section of(String title, OutcomeRows table) {
            List<String> head = new ArrayList<>(List.of("outcome"));
            table.columns().forEach(column -> head.add(">" + column));
            List<List<String>> rows = table.rows().stream()
                    .map(row -> Stream.concat(Stream.of(row.text()), row.counts().stream())
                            .toList())
                    .toList();
            // The observed values that are the same in all outcomes go into the note, and not into the rows.
            StringJoiner always = new StringJoiner(" ", "In every outcome: ", "").setEmptyValue("");
            table.always().forEach((name, value) -> always.add(name + "=" + value));
            return new Section(title, always.toString(), /* plot= */ "", head, rows);
        }
    }

    /** Converts sections to the variables that the shared Mustache template {@code sections} reads. */
    public static List<Map<String, Object>> templateVariables(List<Section> sections) {
        List<Map<String, Object>> parts = new ArrayList<>();
        for (Section section : sections) {
            parts.add(sectionVariables(section, parts.size()));
        }
        return parts;
    }

    /** Renders the HTML. */
    public String html() {
        Map<String, Object> model = new HashMap<>();
        model.put("title", "pagetwin " + command + ": " + lastLine.verdict());
        model.put("command", command);
        model.put("verdict", lastLine.text());
        boolean good = lastLine.verdict() == Verdict.PASS;
        boolean inconclusive = lastLine.verdict() == Verdict.INCONCLUSIVE;
        if (good) {
            model.put("sign", "✓");
            model.put("style-of-verdict", "good");
        } else {
            model.put("sign", inconclusive ? "?" : "✗");
            model.put("style-of-verdict", inconclusive ? "unsure" : "bad");
        }
        model.put("notes", notes);
        model.put("found", found);
        model.put("sections", templateVariables(sections));
        model.put("data", Templates.jsonForScript(document));
        return Templates.page(RunPage.class, "run", model, /* script= */ "");
    }

    /** The template variables of one section: its texts, its table headings, and a list of cells for each row. */
    private static Map<String, Object> sectionVariables(Section section, int number) {
        List<Boolean> isNumericColumn =
                section.head().stream().map(name -> name.startsWith(">")).toList();
        List<Map<String, Object>> rows = new ArrayList<>();
        for (List<String> row : section.rows()) {
            List<Map<String, Object>> cells = new ArrayList<>();
            for (int i = 0; i < row.size(); i++) {
                // The first cell of a row is never split into lines.
                boolean isMultiLine = i > 0 && row.get(i).contains("\n");
                cells.add(Map.ofEntries(
                        Map.entry("text", isMultiLine ? "" : row.get(i)),
                        Map.entry("lines", isMultiLine ? row.get(i).lines().toList() : List.of()),
                        Map.entry("num", isNumericColumn.get(i)),
                        Map.entry("first", i == 0)));
            }
            rows.add(Map.of("cells", cells));
        }
        List<Map<String, Object>> head = section.head().stream()
                .map(name -> Map.<String, Object>of("text", name.replaceFirst("^>", ""), "num", name.startsWith(">")))
                .toList();
        return Map.ofEntries(
                Map.entry("id", "part-" + number),
                Map.entry("title", section.title()),
                Map.entry("note", section.note()),
                Map.entry("plot", section.plot()),
                Map.entry("head", head),
                Map.entry("rows", rows),
                Map.entry("table", !rows.isEmpty()));
    }

    /**
     * Renders the HTML with another last line. For example, FAIL becomes PASS if the user has accepted all failures.
     */
    public String html(VerdictLine otherLine) {
        return new RunPage(command, otherLine, notes, found, sections, document).html();
    }
}
