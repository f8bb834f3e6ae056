package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Compares the columns of a {@link JointTable}: designs first, then kernels. These do not know the same facts, but
 * should share rows. So if there is a design, a fact that only some know is hidden: neither shown nor compared.
 */
record ColumnComparison(List<Column> columns, Set<Fact> hidden) {
    /** Never hides a fact that the test names, or one of {@code alwaysShown}. */
    static ColumnComparison of(Litmus test, List<Column> columns, Set<Fact> alwaysShown) {
        if (!hasDesign(columns)) {
            return new ColumnComparison(columns, /* hidden= */ Set.of());
        }
        Set<Fact> hidden = new LinkedHashSet<>();
        for (Litmus.Case testCase : test.cases()) {
            List<RunOutcome> outcomes = new ArrayList<>();
            columns.forEach(column -> outcomes.addAll(column.runsOf(testCase).outcomes()));
            for (Fact fact : Fact.allIn(outcomes)) {
                if (isKnownOnlyInSome(fact, outcomes)) {
                    hidden.add(fact);
                }
            }
        }
        test.cases().forEach(testCase -> testCase.factsNamedInFile().forEach(hidden::remove));
        hidden.removeAll(alwaysShown);
        return new ColumnComparison(columns, hidden);
    }

    /** A fact that is unknown in all outcomes does not count, since it splits no rows. */
    private static boolean isKnownOnlyInSome(Fact fact, List<RunOutcome> outcomes) {
        boolean isMissingSomewhere = !outcomes.stream().allMatch(fact::isIn);
        boolean isUnknownSomewhere = fact.isUnknownIn(outcomes);
        return isMissingSomewhere || (isUnknownSomewhere && fact.variesAmong(outcomes));
    }

    private static boolean hasDesign(List<Column> columns) {
        return columns.stream().anyMatch(Column::isModel);
    }

    List<CaseRuns> shownRunsOf(Litmus.Case testCase) {
        return columns.stream()
                .map(column -> column.runsOf(testCase).without(hidden))
                .toList();
    }

    /** A design's failure is an answer. A kernel's is not, because it may have ended the case's runs early. */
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

    boolean differs(Litmus.Case testCase) {
        for (Column first : columns) {
            for (Column second : columns) {
                if (hasOutcomeMissingFrom(testCase, first, second)) {
                    return true;
                }
            }
        }
        // The outcomes agree, so compare the reasons of the failures, which are empty if there is none.
        long distinctReasons = columns.stream()
                .map(column -> column.runsOf(testCase).failureReason())
                .distinct()
                .count();
        return distinctReasons > 1;
    }

    private boolean hasOutcomeMissingFrom(Litmus.Case testCase, Column column, Column other) {
        List<RunOutcome> outcomes = outcomesToCompare(column, testCase, /* counterpart= */ other);
        List<RunOutcome> otherOutcomes = outcomesToCompare(other, testCase, /* counterpart= */ column);
        return outcomes.stream().anyMatch(outcome -> !isAmong(outcome, otherOutcomes));
    }

    /** With a design in the table, an unknown fact matches any value. Kernels alone must match exactly. */
    private boolean isAmong(RunOutcome outcome, List<RunOutcome> others) {
        if (!hasDesign(columns)) {
            return others.contains(outcome);
        }
        RunOutcome shown = outcome.without(hidden);
        return others.stream().anyMatch(shown::agreesWhereKnown);
    }

    /** Against a kernel of a release that the model imitates, only the model's outcomes for that release count. */
    private static List<RunOutcome> outcomesToCompare(Column column, Litmus.Case testCase, Column counterpart) {
        CaseRuns runs = column.runsOf(testCase);
        if (counterpart.isModel()) {
            return runs.outcomes();
        }
        String kernelRelease = counterpart.releases().get(0); // a kernel has only one
        return column.releases().contains(kernelRelease) ? runs.outcomesOn(kernelRelease) : runs.outcomes();
    }

    /**
     * For example, {@code young=unknown} beside {@code young=yes}, which cannot be hidden if the test names that fact.
     */
    boolean differsOnlyByUnknownFacts(Litmus.Case testCase, RunOutcome shown) {
        if (!hasDesign(columns)) {
            return false;
        }
        // Only facts that the test names matter here, because other partly unknown facts are hidden.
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
