package dev.pagetwin.checker.model.litmus;

import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.ToLongFunction;

/** Prints an {@link OutcomeTable}: the calls with the facts that all outcomes share, and then a row with the other facts for each outcome. */
final class OutcomeText {
    private static final int MIN_COLUMN_WIDTH = 8;

    private final Litmus test;
    private final List<String> headings;
    private final List<Column> columns;
    private final Map<OutcomeTable.Row, List<Litmus.Case>> rows;
    private final List<Answer> outcomes;
    private final List<Fact> sharedFacts = new ArrayList<>();
    private final List<Fact> varyingFacts = new ArrayList<>();

    /** Each of the {@code columns} has one of the {@code headings}. */
    OutcomeText(
            Litmus test, List<String> headings, List<Column> columns, Map<OutcomeTable.Row, List<Litmus.Case>> rows) {
        this.test = test;
        this.headings = headings;
        this.columns = columns;
        this.rows = rows;
        this.outcomes = rows.keySet().stream().map(OutcomeTable.Row::outcome).toList();
        Set<Fact> named = new HashSet<>();
        test.cases().forEach(testCase -> named.addAll(testCase.facts().named()));
        for (Fact fact : Fact.of(outcomes)) {
            if (fact.variesAmong(outcomes)) {
                varyingFacts.add(fact);
            } else if (named.contains(fact) || !fact.isUsualIn(outcomes.get(0))) {
                sharedFacts.add(fact);
            }
        }
        varyingFacts.sort(Comparator.comparingInt(Fact::call));
    }

    List<String> lines() {
        List<Litmus.Case> failed = test.cases().stream().filter(this::hasFailed).toList();
        if (rows.isEmpty() && failed.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        for (int call = 0; call < test.calls().size(); call++) {
            lines.addAll(callLines(call, failed.isEmpty() ? " -> always " : " -> in the runs that pass, "));
        }
        lines.add(aligned(headings) + "outcome");
        rows.forEach((row, cases) -> lines.addAll(rowLines(row, cases)));
        if (!failed.isEmpty()) {
            lines.addAll(Wrap.words(counts(failed, CaseRuns::failed), "FAILED" + forCases(failed)));
        }
        return lines;
    }

    private boolean hasFailed(Litmus.Case testCase) {
        return columns.stream().anyMatch(column -> column.runsOf(testCase).failed() > 0);
    }

    /** A call with its shared facts, the false ones last. A call that shows nothing of interest has no line. */
    private List<String> callLines(int call, String beforeFacts) {
        List<String> shared = sharedFacts.stream()
                .filter(fact -> fact.call() == call)
                .map(fact -> fact.textIn(outcomes.get(0)))
                .sorted(Comparator.comparing(text -> text.startsWith("!")))
                .toList();
        if (shared.isEmpty() && varyingFacts.stream().noneMatch(fact -> fact.call() == call)) {
            return List.of();
        }
        String facts = shared.isEmpty() ? "" : beforeFacts + String.join(" ", shared);
        return Wrap.words("  " + test.labels().get(call) + ": ", test.calls().get(call) + facts);
    }

    private List<String> rowLines(OutcomeTable.Row row, List<Litmus.Case> cases) {
        StringJoiner facts =
                new StringJoiner(" ").setEmptyValue(sharedFacts.isEmpty() ? "every call succeeds" : "as above");
        for (Fact fact : varyingFacts) {
            facts.add(test.labels().get(fact.call()) + ":" + fact.textIn(row.outcome()));
        }
        String side = row.side() == OutcomeTable.Side.EITHER ? "" : " (" + row.side().text + ")";
        return Wrap.words(counts(cases, runs -> runs.count(row.outcome())), facts + forCases(cases) + side);
    }

    /** A column for each kernel, with the sum of a count over some cases. */
    private String counts(List<Litmus.Case> cases, ToLongFunction<CaseRuns> count) {
        List<String> sums = new ArrayList<>();
        for (Column column : columns) {
            long sum = cases.stream().map(column::runsOf).mapToLong(count).sum();
            sums.add(String.format(Locale.ROOT, "%,d", sum));
        }
        return aligned(sums);
    }

    private String aligned(List<String> cells) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            int width = Math.max(MIN_COLUMN_WIDTH, headings.get(i).length() + 2);
            line.append(" ".repeat(Math.max(1, width - cells.get(i).length()))).append(cells.get(i));
        }
        return line + "  ";
    }

    private String forCases(List<Litmus.Case> cases) {
        return cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
    }
}
