package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.text.Wrap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renders the results of a litmus test ({@link OutcomeTable} or {@link JointTable}), as text or as data for the JSON
 * and HTML reports.
 *
 * <p>A litmus test is a short program of system calls, and a <em>case</em> is one concrete version of it. A
 * <em>fact</em> is something that a call reports, and the facts of one run are its <em>outcome</em>. The table has a
 * column for each kernel or model, and each row counts the runs with one outcome. In this example, call 4 loads a tag,
 * and reads 0 in three runs on the patched kernel:
 *
 * <pre>
 *   4: ldg
 *     base   patch  outcome
 *       10       7  4:tag=1
 *        0       3  4:tag=0 (only with the patch)
 * </pre>
 *
 * <p>To keep the rows short, only the facts that vary between the outcomes are printed in them. A fact that all
 * outcomes share is printed once, beside its call. A shared fact is left out if it has its usual value, such as the
 * result 0, and the test does not ask for it.
 */
final class OutcomeText {
    private static final int MIN_COLUMN_WIDTH = 8;

    /**
     * Identifies a row of runs that have failed a check, and so have no outcome. {@code failedBy} says for each column
     * whether it has failed for this reason.
     */
    private record FailedRow(String reason, List<Boolean> failedBy) {}

    private final Litmus test;
    private final List<String> headings;
    private final Function<Litmus.Case, List<CaseRuns>> runsOf;
    /** The rows of outcomes, each with the cases that have it. */
    private final Map<OutcomeRowKey, List<Litmus.Case>> rows;
    /** The outcome of each row. */
    private final List<RunOutcome> outcomes;

    /** The facts that the test asks for. They are printed even if they have their usual value. */
    private final Set<Fact> askedFacts = new HashSet<>();

    /** The facts that are equal in all outcomes, and are printed beside their call. */
    private final List<Fact> sharedFacts = new ArrayList<>();
    /** The facts that differ between outcomes, and are printed in the rows. */
    private final List<Fact> varyingFacts = new ArrayList<>();

    /** {@code runsOf} gives the runs of a case under each of the {@code headings}. */
    OutcomeText(
            Litmus test,
            List<String> headings,
            Function<Litmus.Case, List<CaseRuns>> runsOf,
            Map<OutcomeRowKey, List<Litmus.Case>> rows) {
        this.test = test;
        this.headings = headings;
        this.runsOf = runsOf;
        this.rows = rows;
        this.outcomes = rows.keySet().stream().map(OutcomeRowKey::outcome).toList();

        test.cases().forEach(testCase -> askedFacts.addAll(testCase.factsNamedInFile()));
        for (Fact fact : Fact.allIn(outcomes)) {
            List<RunOutcome> withCall = outcomesWithCall(fact.call(), outcomes);
            if (fact.variesAmong(withCall)) {
                varyingFacts.add(fact);
            } else if (askedFacts.contains(fact) || !fact.isUsualIn(withCall.get(0))) {
                sharedFacts.add(fact);
            }
        }
    }

    /**
     * The outcomes in which a call was made. A call can be missing in a test with an {@code any} line, which stands for
     * an arbitrary call. If that call is an exit, for example, the process's later calls are dropped.
     */
    private static List<RunOutcome> outcomesWithCall(int call, List<RunOutcome> outcomes) {
        return outcomes.stream()
                .filter(outcome -> !outcome.factsByCall().get(call).isEmpty())
                .toList();
    }

    /** The table as text: the calls that have facts to print, the headings, and the rows. */
    List<String> lines() {
        Map<FailedRow, List<Litmus.Case>> failed = failedRows();
        if (rows.isEmpty() && failed.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        String beforeFacts = failed.isEmpty() ? " -> always " : " -> in the runs that pass, ";
        for (int call = 0; call < test.callTexts().size(); call++) {
            lines.addAll(callLines(call, beforeFacts));
        }
        lines.add(aligned(headings) + "outcome");
        for (OutcomeRows.Row row : forReports().rows()) {
            lines.addAll(Wrap.words(aligned(row.counts()), row.text()));
        }
        return lines;
    }

    /** The table as data: the shared facts, the rows of outcomes, and then the rows of failed runs. */
    OutcomeRows forReports() {
        List<OutcomeRows.Row> shown = new ArrayList<>();
        rows.forEach((row, cases) -> shown.add(reportRow(row, cases)));
        failedRows().forEach((row, cases) -> shown.add(reportFailedRow(row.reason, cases)));
        Map<String, String> sharedValues = new LinkedHashMap<>();
        for (Fact fact : sharedFacts) {
            // A shared fact has the same value in every outcome, so any outcome will do.
            RunOutcome example = outcomesWithCall(fact.call(), outcomes).get(0);
            sharedValues.putAll(valuesByLabel(List.of(fact), example));
        }
        return new OutcomeRows(headings, sharedValues, shown);
    }

    private OutcomeRows.Row reportRow(OutcomeRowKey row, List<Litmus.Case> cases) {
        List<@Nullable Long> counts = countsByColumn(cases, runs -> runs.count(row.outcome()));
        return new OutcomeRows.Row(counts, valuesByLabel(varyingFacts, row.outcome()), rowText(row, cases));
    }

    private OutcomeRows.Row reportFailedRow(String reason, List<Litmus.Case> cases) {
        List<@Nullable Long> counts =
                countsByColumn(cases, runs -> runs.failureReason().equals(reason) ? runs.failedRuns() : 0);
        String text = reason.isEmpty() ? "FAILED" : "FAILED: " + reason;
        return new OutcomeRows.Row(counts, /* facts= */ Map.of(), text + forCasesSuffix(cases));
    }

    /** The values that an outcome has for some facts, keyed by {@code CALL:FACT}. */
    private Map<String, String> valuesByLabel(List<Fact> facts, RunOutcome outcome) {
        Map<String, String> values = new LinkedHashMap<>();
        for (Fact fact : facts) {
            if (fact.isIn(outcome)) {
                values.put(test.labels().get(fact.call()) + ":" + fact.name(), Ranges.text(fact.valuesIn(outcome)));
            }
        }
        return values;
    }

    /** The rows for the runs that have failed a check, each with its cases. */
    private Map<FailedRow, List<Litmus.Case>> failedRows() {
        Map<FailedRow, List<Litmus.Case>> failed = new LinkedHashMap<>();
        for (Litmus.Case testCase : test.cases()) {
            List<CaseRuns> columns = runsOf.apply(testCase);
            List<String> reasons = columns.stream()
                    .filter(runs -> runs.failedRuns() > 0)
                    .map(CaseRuns::failureReason)
                    .distinct()
                    .toList();
            for (String reason : reasons) {
                List<Boolean> failedBy = columns.stream()
                        .map(runs ->
                                runs.failedRuns() > 0 && runs.failureReason().equals(reason))
                        .toList();
                failed.computeIfAbsent(new FailedRow(reason, failedBy), row -> new ArrayList<>())
                        .add(testCase);
            }
        }
        return failed;
    }

    /**
     * The lines that show a call and its shared facts. Flags that are false, such as {@code !dirty}, come last. The
     * result is empty if the call has neither shared nor varying facts.
     *
     * @param beforeFacts the text between the call and its facts
     */
    private List<String> callLines(int call, String beforeFacts) {
        List<String> shared = sharedFacts.stream()
                .filter(fact -> fact.call() == call)
                .map(fact -> fact.textIn(outcomesWithCall(call, outcomes).get(0)))
                .sorted(Comparator.comparing(text -> text.startsWith("!")))
                .toList();
        if (shared.isEmpty() && varyingFacts.stream().noneMatch(fact -> fact.call() == call)) {
            return List.of();
        }
        String facts = shared.isEmpty() ? "" : beforeFacts + String.join(" ", shared);
        return Wrap.words(
                "  " + test.labels().get(call) + ": ", test.callTexts().get(call) + facts);
    }

    /** The text of a row: its varying facts, its cases, and any remark. */
    private String rowText(OutcomeRowKey row, List<Litmus.Case> cases) {
        String release = row.release().isEmpty() ? "" : " (model: only as Linux " + row.release() + ")";
        String remark = row.remark() == OutcomeRowKey.RowRemark.NONE ? "" : " (" + row.remark().text + ")";
        return varyingFactsText(row.outcome()) + forCasesSuffix(cases) + release + remark;
    }

    /** The varying facts of an outcome, such as {@code 4:tag=1 5:!cont}. */
    private String varyingFactsText(RunOutcome outcome) {
        String nothingToShow = test.hasAnyLine() ? "every check passes" : "every call succeeds";
        // A row without varying facts refers to the shared facts, which are printed above the rows.
        String textIfNoFacts = sharedFacts.isEmpty() ? nothingToShow : "as above";
        StringJoiner facts = new StringJoiner(" ").setEmptyValue(textIfNoFacts);
        // Normally a fact is left out if its value is unknown and the test did not ask for it. But if that would leave
        // out every varying fact, print them after all.
        boolean printsUnknownFacts = varyingFacts.stream().allMatch(fact -> isUnknownAndUnasked(fact, outcome));
        for (int call = 0; call < test.callTexts().size(); call++) {
            String label = test.labels().get(call);
            boolean isMadeHere = !outcome.factsByCall().get(call).isEmpty();
            // Say that a call is missing only if some other row has it.
            if (!isMadeHere && !outcomesWithCall(call, outcomes).isEmpty()) {
                facts.add("(call " + label + " is not made)");
                continue;
            }
            for (Fact fact : varyingFacts) {
                if (fact.call() == call && (printsUnknownFacts || !isUnknownAndUnasked(fact, outcome))) {
                    facts.add(label + ":" + fact.textIn(outcome));
                }
            }
        }
        return facts.toString();
    }

    private boolean isUnknownAndUnasked(Fact fact, RunOutcome outcome) {
        return !askedFacts.contains(fact) && fact.isWhollyUnknownIn(outcome);
    }

    /** For each column, the sum of a count over some cases, or null if the column has run none of these cases. */
    private List<@Nullable Long> countsByColumn(List<Litmus.Case> cases, ToLongFunction<CaseRuns> count) {
        List<@Nullable Long> sums = new ArrayList<>();
        for (int column = 0; column < headings.size(); column++) {
            long sum = 0;
            boolean hasRun = false;
            for (Litmus.Case testCase : cases) {
                CaseRuns runs = runsOf.apply(testCase).get(column);
                sum += count.applyAsLong(runs);
                hasRun |= runs.hasRun();
            }
            sums.add(hasRun ? Long.valueOf(sum) : null);
        }
        return sums;
    }

    /** Right-aligns each cell under its heading. */
    private String aligned(List<String> cells) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            int width = Math.max(MIN_COLUMN_WIDTH, headings.get(i).length() + 2);
            line.append(" ".repeat(Math.max(1, width - cells.get(i).length()))).append(cells.get(i));
        }
        return line + "  ";
    }

    /**
     * Names the cases of a row, as " for ...". Empty if the row applies to all cases and the test has no {@code any}.
     */
    private String forCasesSuffix(List<Litmus.Case> cases) {
        return test.hasAnyLine() || cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
    }
}
