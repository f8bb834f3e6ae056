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
 * Identifies one row of an {@link OutcomeTable} or a {@link JointTable}. The cases of a litmus test share a row if they
 * agree in all of these components.
 *
 * @param release empty, unless the designs have the outcome only when they imitate one Linux release
 * @param seenBy for each column, whether it has the outcome
 * @param runBy for each column, whether it has run the case at all
 */
record OutcomeRowKey(RunOutcome outcome, RowRemark remark, String release, List<Boolean> seenBy, List<Boolean> runBy) {
    /** The remark at the end of a row, which mainly says which kernels have its outcome. */
    enum RowRemark {
        /** Both kernels have the outcome, or they cannot be compared. */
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

    /**
     * Groups the outcomes of all cases into rows, each with the cases that have it.
     *
     * @param runsOf gives the runs of a case in each column
     * @param remarkOf gives the remark for an outcome of a case
     */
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
                rows.computeIfAbsent(row, absent -> new ArrayList<>()).add(testCase);
            }
        }
        return rows;
    }

    /** The Linux release to which some column restricts an outcome, or an empty string if no column does. */
    private static String onlyReleaseWith(RunOutcome outcome, List<CaseRuns> columns) {
        return columns.stream()
                .map(runs -> runs.onlyReleaseWith(outcome))
                .filter(release -> !release.isEmpty())
                .max(Comparator.naturalOrder())
                .orElse("");
    }
}
