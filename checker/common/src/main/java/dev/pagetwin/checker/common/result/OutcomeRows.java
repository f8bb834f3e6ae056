package dev.pagetwin.checker.common.result;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result table of a litmus test. A column is a design or a kernel. {@code always} has the facts of all outcomes.
 */
public record OutcomeRows(List<String> columns, Map<String, String> always, List<Row> rows) {
    /**
     * One outcome, or the runs that have failed for one reason.
     *
     * @param runs their number in each column; null if the column has run none of the row's cases
     * @param facts those that set the outcome apart from the others
     */
    public record Row(List<@Nullable Long> runs, Map<String, String> facts, String text) {
        public List<String> counts() {
            List<String> counts = new ArrayList<>();
            for (Long count : runs) {
                counts.add(count == null ? "-" : String.format(Locale.ROOT, "%,d", count));
            }
            return counts;
        }
    }
}
