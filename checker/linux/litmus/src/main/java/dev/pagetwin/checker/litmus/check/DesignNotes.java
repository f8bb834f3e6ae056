package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes the notes that are printed below the table of a litmus test's outcomes on one design. The notes say what the
 * runs have reached and what they have left out. A test passes even if it never reaches the situation that it was
 * written for, so the user needs these notes to trust a PASS.
 *
 * <p>A test has one <em>case</em> for each combination of its variables' values. A <em>fact</em> is a named value that
 * a call shows, such as {@code tag=5}.
 *
 * @param column the runs of all cases on the design
 */
record DesignNotes(DesignColumn column) {
    /** The maximum number of facts that one of the {@link #limitWarnings} names. */
    private static final int MAX_FACTS_NAMED = 8;

    /** The comment at the top of the test (its question), followed by the table and the notes. */
    List<String> withQuestionAndTable() {
        return Stream.of(column.test().questionLines(), column.table().lines(), lines())
                .flatMap(List::stream)
                .toList();
    }

    /** The notes as lines of text. Empty if the table has no case. */
    List<String> lines() {
        OutcomeTable<DesignColumn> table = column.table();
        if (table.test().cases().isEmpty()) {
            return List.of();
        }
        Set<String> statements = new LinkedHashSet<>(limitWarnings());
        // An "exists" line of the test demands that some run has a certain outcome. Describe the shortest such run.
        statements.addAll(ClaimCheck.witnessesIn(table));
        // With "fail-nth", a test makes allocations fail.
        long injectedRuns = column.results().injectedRuns();
        if (injectedRuns > 0) {
            statements.add("fail-nth injected " + Phrases.count(injectedRuns, "failure"));
        }
        // With "assume", a test discards the runs whose outcomes it is not about.
        if (column.runsLeftOutByAssume() > 0) {
            statements.add("assume left out " + Phrases.count(column.runsLeftOutByAssume(), "run"));
        }
        for (List<Litmus.Case> family : Litmus.families(column.test().cases())) {
            statements.addAll(notesCommonTo(family));
        }
        statements.addAll(column.results().runnable().messages());
        List<String> lines = new ArrayList<>();
        statements.forEach(statement -> lines.addAll(Wrap.words("  - ", statement)));
        if (!column.isInterrupted()) {
            // Show the state of the pages at the end of the first case. This runs that case once more.
            lines.addAll(EndState.lines(table.test(), column.results().runner()));
        }
        return lines;
    }

    /**
     * A limit of the model is a known difference from Linux. If the difference matters in a run, the facts that it
     * affects are reported as unknown. Returns one warning for each limit that has had this effect.
     */
    private List<String> limitWarnings() {
        Litmus test = column.test();
        List<String> warnings = new ArrayList<>();
        column.results().factsHiddenByLimits(test.cases()).forEach((limit, facts) -> {
            List<Litmus.Case> cases = test.cases().stream()
                    .filter(testCase ->
                            column.results().resultOf(testCase).limits().containsKey(limit))
                    .toList();
            String forCases = cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
            warnings.add("a limit of the model" + forCases + ": " + limit.difference() + " Unknown from there on: "
                    + Phrases.first(MAX_FACTS_NAMED, List.copyOf(facts)));
        });
        return warnings;
    }

    /**
     * Returns the notes that every case of a family has, such as "setup cpus=2 had no effect". A test's line
     * {@code any} stands for every possible call. The cases of a family differ only in the calls chosen for that line.
     */
    private Set<String> notesCommonTo(List<Litmus.Case> family) {
        Set<String> common =
                new LinkedHashSet<>(column.results().resultOf(family.get(0)).notes());
        family.forEach(
                testCase -> common.retainAll(column.results().resultOf(testCase).notes()));
        return common;
    }
}
