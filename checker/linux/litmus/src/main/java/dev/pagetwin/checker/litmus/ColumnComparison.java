package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Compares the columns of a {@link JointTable}, case by case.
 *
 * <p>The model and the kernels do not know the same facts. So if a design is among the columns, the facts that only
 * some columns know are <em>hidden</em>: they are neither shown nor compared.
 *
 * @param columns the designs, followed by the kernels
 * @param hidden the hidden facts
 */
record ColumnComparison(List<Column> columns, Set<Fact> hidden) {
    /**
     * Finds the facts to hide. A fact is hidden if only some outcomes of a case know it, because it would split rows
     * for no reason. A fact is never hidden if the test names it, or if it is among {@code alwaysShown}.
     */
    static ColumnComparison of(Litmus test, List<Column> columns, Set<Fact> alwaysShown) {
        if (!hasDesign(columns)) {
            return new ColumnComparison(columns, /* hidden= */ Set.of());
        }
        Set<Fact> hidden = new LinkedHashSet<>();
        for (Litmus.Case testCase : test.cases()) {
            List<RunOutcome> outcomes = new ArrayList<>();
            columns.forEach(column -> outcomes.addAll(column.runsOf(testCase).outcomes()));
            for (Fact fact : Fact.allIn(outcomes)) {
                boolean isMissingSomewhere = !outcomes.stream().allMatch(fact::isIn);
                if (isMissingSomewhere || (fact.isUnknownIn(outcomes) && fact.variesAmong(outcomes))) {
                    hidden.add(fact);
                }
            }
        }
        test.cases().forEach(testCase -> testCase.factsNamedInFile().forEach(hidden::remove));
        hidden.removeAll(alwaysShown);
        return new ColumnComparison(columns, hidden);
    }

    private static boolean hasDesign(List<Column> columns) {
        return columns.get(0).isModel();
    }

    /** The runs of a case in each column, without the hidden facts. */
    List<CaseRuns> shownRunsOf(Litmus.Case testCase) {
        return columns.stream()
                .map(column -> column.runsOf(testCase).without(hidden))
                .toList();
    }

    /**
     * Whether every column has a complete answer for a case. A design's failure counts as an answer. A kernel's failure
     * does not, since it may have ended the case's runs early.
     */
    boolean isAnsweredByAll(Litmus.Case testCase) {
        for (Column column : columns) {
            CaseRuns runs = column.runsOf(testCase);
            boolean designFailed = column.isModel() && runs.failedRuns() > 0;
            if (designFailed) {
                continue;
            }
            if (!column.isComplete(testCase) || runs.outcomes().isEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** Whether two columns have different outcomes or failures for a case. The hidden facts do not count. */
    boolean differs(Litmus.Case testCase) {
        for (Column first : columns) {
            for (Column second : columns) {
                if (hasOutcomeMissingFrom(testCase, first, second)) {
                    return true;
                }
            }
        }
        // The outcomes agree. The columns still differ if they have not all failed, or passed, in the same way.
        return columns.stream()
                        .map(column -> column.runsOf(testCase).failureReason())
                        .distinct()
                        .count()
                > 1;
    }

    /** Whether {@code column} has an outcome of a case that {@code other} does not have. */
    private boolean hasOutcomeMissingFrom(Litmus.Case testCase, Column column, Column other) {
        for (RunOutcome outcome : comparableOutcomes(testCase, column, other)) {
            // With a design in the table, an unknown fact matches any value. Kernels alone must match exactly.
            Predicate<RunOutcome> same =
                    hasDesign(columns) ? outcome.without(hidden)::agreesWhereKnown : outcome::equals;
            if (comparableOutcomes(testCase, other, column).stream().noneMatch(same)) {
                return true;
            }
        }
        return false;
    }

    /**
     * The outcomes of {@code column} that are compared with {@code other}. The model can imitate several Linux
     * releases. If {@code other} is a kernel of one of these releases, only the outcomes for that release count.
     */
    private static List<RunOutcome> comparableOutcomes(Litmus.Case testCase, Column column, Column other) {
        String release = other.releases().get(0);
        CaseRuns runs = column.runsOf(testCase);
        boolean followsKernelsRelease = !other.isModel() && column.releases().contains(release);
        return followsKernelsRelease ? runs.outcomesOn(release) : runs.outcomes();
    }

    /**
     * Whether an outcome differs from another column only by unknown facts. For example, a kernel shows
     * {@code tag=1 young=yes}, and the model shows {@code tag=1 young=unknown}. The model's row then has a count of 0
     * in the kernel's column, although the two do not really differ.
     */
    boolean differsOnlyByUnknownFacts(Litmus.Case testCase, RunOutcome shown) {
        if (!hasDesign(columns)) {
            return false;
        }
        boolean hasUnknownNamedFact =
                testCase.factsNamedInFile().stream().anyMatch(fact -> fact.isUnknownIn(List.of(shown)));
        if (!hasUnknownNamedFact) {
            return false;
        }
        for (Column column : columns) {
            List<RunOutcome> outcomes = column.runsOf(testCase).without(hidden).outcomes();
            if (!outcomes.contains(shown) && outcomes.stream().anyMatch(shown::agreesWhereKnown)) {
                return true;
            }
        }
        return false;
    }
}
