package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Renders a table of outcomes as text, or as data for the JSON and HTML reports. */
final class OutcomeText {
    private static final int MIN_COLUMN_WIDTH = 8;

    /** Cases share a row of failed runs only if the same columns have failed, for the same reason. */
    private record FailedRow(String reason, List<Boolean> failedInColumn) {}

    private final Litmus test;
    private final List<String> headings;
    private final Function<Litmus.Case, List<CaseRuns>> runsByColumnOf;
    private final Map<OutcomeRowKey, List<Litmus.Case>> rows;

    private final PrintedFacts facts;

    OutcomeText(
            Litmus test,
            List<String> headings,
            Function<Litmus.Case, List<CaseRuns>> runsByColumnOf,
            Map<OutcomeRowKey, List<Litmus.Case>> rows) {
        this.test = test;
        this.headings = headings;
        this.runsByColumnOf = runsByColumnOf;
        this.rows = rows;
        this.facts = new PrintedFacts(
                test, rows.keySet().stream().map(OutcomeRowKey::outcome).toList());
    }

    List<String> lines() {
        Map<FailedRow, List<Litmus.Case>> failed = failedRows();
        if (rows.isEmpty() && failed.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        String sharedFactsPrefix = failed.isEmpty() ? " -> always " : " -> in the runs that pass, ";
        for (int call = 0; call < test.callTexts().size(); call++) {
            if (facts.hasFactsOf(call)) {
                lines.addAll(callLines(call, sharedFactsPrefix));
            }
        }
        lines.add(aligned(headings) + "outcome");
        for (OutcomeRows.Row row : forReports().rows()) {
            lines.addAll(Wrap.words(aligned(row.counts()), row.text()));
        }
        return lines;
    }

    private List<String> callLines(int call, String sharedFactsPrefix) {
        List<String> shared = facts.sharedTextsOf(call);
        String suffix = shared.isEmpty() ? "" : sharedFactsPrefix + String.join(" ", shared);
        return Wrap.words(
                "  " + test.labels().get(call) + ": ", test.callTexts().get(call) + suffix);
    }

    OutcomeRows forReports() {
        List<OutcomeRows.Row> shown = new ArrayList<>();
        rows.forEach((row, cases) -> shown.add(rowOfOutcome(row, cases)));
        failedRows().forEach((row, cases) -> shown.add(rowOfFailure(row.reason, cases)));
        return new OutcomeRows(headings, facts.sharedValues(), shown);
    }

    private OutcomeRows.Row rowOfOutcome(OutcomeRowKey row, List<Litmus.Case> cases) {
        List<@Nullable Long> counts = countsByColumn(cases, runs -> runs.count(row.outcome()));
        return new OutcomeRows.Row(counts, facts.varyingValuesIn(row.outcome()), rowText(row, cases));
    }

    private OutcomeRows.Row rowOfFailure(String reason, List<Litmus.Case> cases) {
        List<@Nullable Long> counts =
                countsByColumn(cases, runs -> runs.failureReason().equals(reason) ? runs.failedRuns() : 0);
        String text = reason.isEmpty() ? "FAILED" : "FAILED: " + reason;
        return new OutcomeRows.Row(counts, /* facts= */ Map.of(), text + forCasesSuffix(cases));
    }

    private Map<FailedRow, List<Litmus.Case>> failedRows() {
        Map<FailedRow, List<Litmus.Case>> failed = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            List<CaseRuns> columns = runsByColumnOf.apply(testCase);
            List<String> reasons = columns.stream()
                    .filter(runs -> runs.failedRuns() > 0)
                    .map(CaseRuns::failureReason)
                    .distinct()
                    .toList();
            for (String reason : reasons) {
                List<Boolean> failedInColumn = columns.stream()
                        .map(runs ->
                                runs.failedRuns() > 0 && runs.failureReason().equals(reason))
                        .toList();
                failed.computeIfAbsent(new FailedRow(reason, failedInColumn), _ -> new ArrayList<>())
                        .add(testCase);
            }
        }
        return failed;
    }

    private String rowText(OutcomeRowKey row, List<Litmus.Case> cases) {
        String release = row.release().isEmpty() ? "" : " (model: only as Linux " + row.release() + ")";
        String remark = row.remark() == OutcomeRowKey.RowRemark.NONE ? "" : " (" + row.remark().text + ")";
        return facts.varyingTextIn(row.outcome()) + forCasesSuffix(cases) + release + remark;
    }

    /** For each column, the sum of a count over some cases, or null if the column has run none of these cases. */
    private List<@Nullable Long> countsByColumn(List<Litmus.Case> cases, ToLongFunction<CaseRuns> count) {
        List<@Nullable Long> sums = new ArrayList<>();
        for (int column = 0; column < headings.size(); column++) {
            long sum = 0;
            boolean hasRun = false;
            for (Litmus.Case testCase : cases) {
                CaseRuns runs = runsByColumnOf.apply(testCase).get(column);
                sum += count.applyAsLong(runs);
                hasRun |= runs.hasRun();
            }
            sums.add(hasRun ? Long.valueOf(sum) : null);
        }
        return sums;
    }

    private String aligned(List<String> cells) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            int width = Math.max(MIN_COLUMN_WIDTH, headings.get(i).length() + 2);
            line.append(" ".repeat(Math.max(1, width - cells.get(i).length()))).append(cells.get(i));
        }
        return line + "  ";
    }

    private String forCasesSuffix(List<Litmus.Case> cases) {
        return test.hasWildcardLine() || cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
    }
}
