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

/** The HTML report of one run. {@code document} is the data of {@code --json}, which the page embeds. */
public record RunPage(
        String command,
        VerdictLine lastLine,
        List<String> notes,
        List<CexLink> found,
        List<Section> sections,
        Record document) {
    public static final String FILE = "index.html";

    /** {@code breaks} names the broken properties or, if there are none, the kind of failure. */
    public record CexLink(String page, String id, String title, int steps, String breaks) {}

    /**
     * @param plot an SVG chart, or empty
     * @param head the table headings; a leading {@code >} marks a numeric column
     * @param rows the table rows; the table is omitted if empty. A cell of several lines keeps its layout
     */
    public record Section(String title, String note, String plot, List<String> head, List<List<String>> rows) {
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

        /** A row for each outcome, and a column for each design or kernel. A cell counts runs. */
        private static Section ofLitmusTest(String title, OutcomeRows table) {
            List<String> head = new ArrayList<>(List.of("outcome"));
            table.columns().forEach(column -> head.add(SectionVariables.NUMERIC + column));
            List<List<String>> rows = table.rows().stream()
                    .map(row -> Stream.concat(Stream.of(row.text()), row.counts().stream())
                            .toList())
                    .toList();
            return new Section(title, describeConstantValues(table), /* plot= */ "", head, rows);
        }

        private static String describeConstantValues(OutcomeRows table) {
            StringJoiner values = new StringJoiner(" ");
            table.always().forEach((name, value) -> values.add(name + "=" + value));
            return table.always().isEmpty() ? "" : "In every outcome: " + values;
        }
    }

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

    public String html(VerdictLine otherLine) {
        return new RunPage(command, otherLine, notes, found, sections, document).html();
    }
}
