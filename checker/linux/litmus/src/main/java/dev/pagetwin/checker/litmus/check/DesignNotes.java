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
 * Writes the notes below the table of a litmus test on one design, which say what the runs have reached and left out. A
 * test passes even if it never reaches the situation that it was written for, so the user needs these notes to trust a
 * PASS.
 */
record DesignNotes(DesignColumn column) {
    /** The most unknown facts that the warning about a limit lists. */
    private static final int MAX_FACTS_NAMED = 8;

    /** The test's question, its table and the notes. */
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
        // For each "exists" claim that holds, describe the shortest run that satisfies it.
        statements.addAll(ClaimCheck.witnessesIn(table));
        long injectedRuns = column.results().injectedRuns();
        if (injectedRuns > 0) {
            statements.add("fail-nth injected " + Phrases.count(injectedRuns, "failure"));
        }
        if (column.runsLeftOutByAssume() > 0) {
            statements.add("assume left out " + Phrases.count(column.runsLeftOutByAssume(), "run"));
        }
        for (List<Litmus.Case> family : Litmus.families(column.test().cases())) {
            statements.addAll(notesCommonTo(family));
        }
        statements.addAll(column.results().runnable().statements());
        List<String> lines = new ArrayList<>();
        statements.forEach(statement -> lines.addAll(Wrap.words("  - ", statement)));
        if (!column.isInterrupted()) {
            // Show the state of the pages at the end of the first case. This runs that case once more.
            lines.addAll(EndState.lines(table.test(), column.results().runner()));
        }
        return lines;
    }

    /** A sentence for each limit of the model, a known difference from Linux, that has made facts unknown. */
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
     * The notes that all cases of a family have, whatever calls were chosen for {@code any}. The note of a case says
     * that a setting had no effect.
     */
    private Set<String> notesCommonTo(List<Litmus.Case> family) {
        Set<String> common =
                new LinkedHashSet<>(column.results().resultOf(family.get(0)).notes());
        family.forEach(
                testCase -> common.retainAll(column.results().resultOf(testCase).notes()));
        return common;
    }
}
