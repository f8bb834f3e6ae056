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
        List<CexLink> found,
        List<Section> sections,
        Record document) {
    /** The report's file name. */
    public static final String FILE = "index.html";

    /**
     * A link to the HTML report of a counterexample.
     *
     * @param page the report's file name
     * @param breaks the properties that the counterexample breaks; if there are none, the kind of failure
     */
    public record CexLink(String page, String id, String title, int steps, String breaks) {}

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
                    sections.add(ofLitmusTest(test.name(), table));
                }
            }
            return sections;
        }

        /**
         * The table of a litmus test, which is a short program of system calls that is run many times. An outcome is
         * the set of values that one run observed. There is a row for each outcome, and a column for each design or
         * kernel that was tested. A cell counts the runs that had the outcome.
         */
        private static Section ofLitmusTest(String title, OutcomeRows table) {
            List<String> head = new ArrayList<>(List.of("outcome"));
            table.columns().forEach(column -> head.add(SectionVariables.NUMERIC + column));
            List<List<String>> rows = table.rows().stream()
                    .map(row -> Stream.concat(Stream.of(row.text()), row.counts().stream())
                            .toList())
                    .toList();
            return new Section(title, describeConstantValues(table), /* plot= */ "", head, rows);
        }

        /** The note on the values that are the same in all outcomes, which the rows leave out; empty if none are. */
        private static String describeConstantValues(OutcomeRows table) {
            StringJoiner values = new StringJoiner(" ");
            table.always().forEach((name, value) -> values.add(name + "=" + value));
            return table.always().isEmpty() ? "" : "In every outcome: " + values;
        }
    }

    /** Renders the HTML. */
    public String html() {
        Map<String, Object> variables = new HashMap<>();
        variables.put("title", "pagetwin " + command + ": " + lastLine.verdict());
        variables.put("command", command);
        variables.put("verdict", lastLine.text());
        if (lastLine.verdict() == Verdict.PASS) {
            variables.put("sign", "✓");
            variables.put("style-of-verdict", "good");
        } else if (lastLine.verdict() == Verdict.INCONCLUSIVE) {
            variables.put("sign", "?");
            variables.put("style-of-verdict", "unsure");
        } else {
            variables.put("sign", "✗");
            variables.put("style-of-verdict", "bad");
        }
        variables.put("notes", notes);
        variables.put("found", found);
        variables.put("sections", SectionVariables.of(sections));
        variables.put("data", Templates.jsonForScript(document));
        return Templates.page(RunPage.class, "run", variables, /* script= */ "");
    }

    /**
     * Renders the HTML with another last line. For example, FAIL becomes PASS if the user has accepted all failures.
     */
    public String html(VerdictLine otherLine) {
        return new RunPage(command, otherLine, notes, found, sections, document).html();
    }
}
