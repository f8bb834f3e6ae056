package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Identifies a row of a table of outcomes. Cases with equal keys share a row. {@code release} is the only Linux release
 * for which the model has the outcome, or empty. {@code seenBy} and {@code runBy} have an element for each column.
 */
record OutcomeRowKey(RunOutcome outcome, RowRemark remark, String release, List<Boolean> seenBy, List<Boolean> runBy) {
    enum RowRemark {
        NONE(""),
        ONLY_ON_BASE("only on the base"),
        ONLY_WITH_PATCH("only with the patch"),
        /** The outcome has unknown values, and it matches an outcome of another column in all known values. */
        PARTLY_KNOWN("agrees with another row as far as it is known"),
        /** A real kernel shows the outcome, but pagetwin's model does not allow it. */
        GAP("a gap in pagetwin's model");

        final String text;

        RowRemark(String text) {
            this.text = text;
        }
    }

    static Map<OutcomeRowKey, List<Litmus.Case>> groupIntoRows(
            Litmus test,
            Function<Litmus.Case, List<CaseRuns>> runsOf,
            BiFunction<Litmus.Case, RunOutcome, RowRemark> remarkOf) {
        Map<OutcomeRowKey, List<Litmus.Case>> rows = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            Set<RunOutcome> outcomes = new LinkedHashSet<>();
            List<CaseRuns> columns = runsOf.apply(testCase);
            List<Boolean> runBy = columns.stream().map(CaseRuns::hasRun).toList();
            columns.forEach(runs -> outcomes.addAll(runs.outcomes()));
            for (RunOutcome outcome : outcomes) {
                List<Boolean> seenBy =
                        columns.stream().map(runs -> runs.count(outcome) > 0).toList();
                String release = onlyReleaseWith(outcome, columns);
                OutcomeRowKey row =
                        new OutcomeRowKey(outcome, remarkOf.apply(testCase, outcome), release, seenBy, runBy);
                rows.computeIfAbsent(row, _ -> new ArrayList<>()).add(testCase);
            }
        }
        return rows;
    }

    /** Empty if there is none. If the columns name different releases, takes the last in alphabetical order. */
    private static String onlyReleaseWith(RunOutcome outcome, List<CaseRuns> columns) {
        return columns.stream()
                .map(runs -> runs.onlyReleaseWith(outcome))
                .filter(release -> !release.isEmpty())
                .max(Comparator.naturalOrder())
                .orElse("");
    }
}
