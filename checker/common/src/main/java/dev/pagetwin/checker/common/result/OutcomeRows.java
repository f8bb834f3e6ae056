package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result table of a litmus test, for the JSON and HTML reports. A litmus test runs a short program many times, and
 * an outcome is the set of values that one run observed. Each such value is a fact, with a name as in the test's file,
 * such as {@code after:order}.
 *
 * @param columns the heading of each design or kernel
 * @param always the facts that all outcomes share
 */
public record OutcomeRows(List<String> columns, Map<String, String> always, List<Row> rows) {
    /**
     * One outcome, or the runs that have failed for one reason.
     *
     * @param runs their number in each column; null if the column has run none of the row's cases
     * @param facts those that set the outcome apart from the others
     * @param text the row as the terminal shows it
     */
    public record Row(List<@Nullable Long> runs, Map<String, String> facts, String text) {
        /** The numbers of runs as text, with a dash for null. */
        public List<String> counts() {
            List<String> counts = new ArrayList<>();
            for (Long count : runs) {
                counts.add(count == null ? "-" : String.format(Locale.ROOT, "%,d", count));
            }
            return counts;
        }
    }
}
