package dev.pagetwin.checker.litmus;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Compares what one litmus test does on several kernels and designs, which are the columns of a {@link JointTable}. A
 * litmus test is a short program of system calls, and a <em>case</em> is one concrete version of it. A design is an
 * implementation that runs on pagetwin's model ({@link Column#isModel}).
 *
 * <p>Each run of a case has an <em>outcome</em>, made of <em>facts</em> such as a call's result or a bit of a PTE. The
 * model and the kernels cannot report the same facts. For example, a kernel reports {@code tag=1 young=yes}, and a
 * design reports {@code tag=1 young=unknown}. These two outcomes should share a row of the table. So if a design is
 * among the columns, a fact such as {@code young} is <em>hidden</em>: it is neither shown nor compared.
 *
 * @param columns the designs, followed by the kernels
 * @param hidden the hidden facts
 */
record ColumnComparison(List<Column> columns, Set<Fact> hidden) {
    /** Compares these columns. It never hides a fact that the test asks for by name, or one of {@code alwaysShown}. */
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

    /**
     * Whether only some of the outcomes have a value for a fact. A fact that is equally unknown in all of them does not
     * count, since it does not split them into several rows.
     */
    private static boolean isKnownOnlyInSome(Fact fact, List<RunOutcome> outcomes) {
        boolean isMissingSomewhere = !outcomes.stream().allMatch(fact::isIn);
        boolean isUnknownSomewhere = fact.isUnknownIn(outcomes);
        return isMissingSomewhere || (isUnknownSomewhere && fact.variesAmong(outcomes));
    }

    private static boolean hasDesign(List<Column> columns) {
        return columns.stream().anyMatch(Column::isModel);
    }

    /** The runs of a case in each column, without the hidden facts. */
    List<CaseRuns> shownRunsOf(Litmus.Case testCase) {
        return columns.stream()
                .map(column -> column.runsOf(testCase).without(hidden))
                .toList();
    }

    /**
     * Whether every column has a complete answer for a case. If a design fails a check, that counts as its answer. If a
     * kernel fails a check, that does not count, because the failure may have ended the case's runs early.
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
        // The outcomes agree, so compare the reasons of the failures. A column without a failure has an empty reason.
        long distinctReasons = columns.stream()
                .map(column -> column.runsOf(testCase).failureReason())
                .distinct()
                .count();
        return distinctReasons > 1;
    }

    /** Whether {@code column} has an outcome of a case that {@code other} does not have. */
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

    /**
     * The outcomes of {@code column} that are compared with its counterpart: usually all. But the model can imitate
     * several Linux releases. If the counterpart is a 6.12 kernel, only the model's outcomes for 6.12 count, provided
     * that it imitates 6.12.
     */
    private static List<RunOutcome> outcomesToCompare(Column column, Litmus.Case testCase, Column counterpart) {
        CaseRuns runs = column.runsOf(testCase);
        if (counterpart.isModel()) {
            return runs.outcomes();
        }
        String kernelRelease = counterpart.releases().get(0); // a kernel has only one
        return column.releases().contains(kernelRelease) ? runs.outcomesOn(kernelRelease) : runs.outcomes();
    }

    /**
     * Whether a row looks like a difference between the columns, but only because a fact is unknown. For example, a
     * test asks for {@code young}, so that fact cannot be hidden. This is true of the second row:
     *
     * <pre>
     * design  kernel  outcome
     *      0       1  tag=1 young=yes
     *      1       0  tag=1 young=unknown
     * </pre>
     *
     * @param shown the row's outcome, without the hidden facts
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
