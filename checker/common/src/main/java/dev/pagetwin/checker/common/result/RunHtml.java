package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What a command adds to the index of {@code --html}. */
public sealed interface RunHtml {
    /**
     * Shown below the failures.
     *
     * @param notes what was tested, in place of the summary
     */
    record Statistics(List<String> notes, Supplier<List<Section>> sections) implements RunHtml {}

    /** The report of a kernel, which takes the place of the index. {@code renderer} gets the last line. */
    record KernelPage(Function<VerdictLine, String> renderer) implements RunHtml {}

    /**
     * @param plot an SVG chart, or empty
     * @param head the table headings; a leading {@link #NUMERIC} marks a numeric column
     * @param rows the table rows; the table is omitted if empty
     */
    record Section(String title, String note, String plot, List<String> head, List<List<String>> rows) {
        public static final String NUMERIC = ">";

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
            table.columns().forEach(column -> head.add(NUMERIC + column));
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
}
