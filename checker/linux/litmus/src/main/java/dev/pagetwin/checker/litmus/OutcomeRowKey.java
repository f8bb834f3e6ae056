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
 * Identifies one row in the table that is printed for a litmus test ({@link OutcomeTable} or {@link JointTable}).
 *
 * <p>A litmus test is a short program of system calls, and a <em>case</em> is one concrete version of it. An
 * <em>outcome</em> is what the calls have reported in one run. The table has a column for each kernel or model that has
 * run the test, and each row counts the runs with one outcome. Several cases share a row if their keys are equal.
 *
 * @param release usually empty. pagetwin's model can imitate several Linux releases. If it has the outcome for only one
 *     of them, this is that release
 * @param seenBy for each column, whether it has had the outcome in the row's cases
 * @param runBy for each column, whether it has run the row's cases at all
 */
record OutcomeRowKey(RunOutcome outcome, RowRemark remark, String release, List<Boolean> seenBy, List<Boolean> runBy) {
    /** The remark at the end of a row. The "base" is the kernel without the patch that is being tested. */
    enum RowRemark {
        /** There is nothing to remark: for example, the base and the patched kernel both have the outcome. */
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
                rows.computeIfAbsent(row, _ -> new ArrayList<>()).add(testCase);
            }
        }
        return rows;
    }

    /**
     * The Linux release to which an outcome is specific in some column, or an empty string if there is none. If the
     * columns name different releases, this takes the last in alphabetical order.
     */
    private static String onlyReleaseWith(RunOutcome outcome, List<CaseRuns> columns) {
        return columns.stream()
                .map(runs -> runs.onlyReleaseWith(outcome))
                .filter(release -> !release.isEmpty())
                .max(Comparator.naturalOrder())
                .orElse("");
    }
}
