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
 * The notes below a design's table, on what the runs have reached and left out. A test passes even if it never reaches
 * the situation that it was written for, so the user needs them to trust a PASS.
 */
record DesignNotes(DesignColumn column) {
    private static final int MAX_FACTS_NAMED = 8;

    List<String> withQuestionAndTable() {
        return Stream.of(column.test().questionLines(), column.table().lines(), lines())
                .flatMap(List::stream)
                .toList();
    }

    List<String> lines() {
        OutcomeTable<DesignColumn> table = column.table();
        if (table.test().cases().isEmpty()) {
            return List.of();
        }
        Set<String> statements = new LinkedHashSet<>(limitWarnings());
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
        statements.addAll(column.results().runnable().messages());
        List<String> lines = new ArrayList<>();
        statements.forEach(statement -> lines.addAll(Wrap.words("  - ", statement)));
        if (!column.isInterrupted()) {
            // This runs the first case once more.
            lines.addAll(EndState.lines(table.test(), column.results().runner()));
        }
        return lines;
    }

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

    private Set<String> notesCommonTo(List<Litmus.Case> family) {
        Set<String> common =
                new LinkedHashSet<>(column.results().resultOf(family.get(0)).notes());
        family.forEach(
                testCase -> common.retainAll(column.results().resultOf(testCase).notes()));
        return common;
    }
}
