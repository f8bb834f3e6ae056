package dev.pagetwin.checker.model.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The outcomes of one litmus test on several kernels, none of which is another's base. Their page sizes may differ. */
public final class JointTable {
    private final Map<String, OutcomeTable<?>> byKernel = new LinkedHashMap<>();

    /** Adds a column. */
    public void add(String kernel, OutcomeTable<?> table) {
        byKernel.put(kernel, table);
    }

    /** Says in how many cases the kernels have different outcomes. */
    public String summary() {
        if (byKernel.size() == 1) {
            return "only " + String.join("", byKernel.keySet()) + " has outcomes to show";
        }
        List<Litmus.Case> cases = test().cases();
        List<Litmus.Case> compared =
                cases.stream().filter(this::isAnsweredByAll).toList();
        long differing = compared.stream().filter(this::differs).count();
        String rest = compared.size() == cases.size()
                ? ""
                : "; " + Phrases.count(cases.size() - compared.size(), "case") + " not compared";
        return "the outcomes differ in " + differing + " of " + Phrases.count(compared.size(), "case") + rest;
    }

    /** The test's question, and the table. */
    public List<String> lines() {
        Litmus test = test();
        List<String> lines = new ArrayList<>(test.questionLines());
        Map<OutcomeTable.Row, List<Litmus.Case>> rows =
                OutcomeTable.rows(test, columns(), (testCase, outcome) -> OutcomeTable.Side.EITHER);
        lines.addAll(new OutcomeText(test, List.copyOf(byKernel.keySet()), columns(), rows).lines());
        return lines;
    }

    private boolean isAnsweredByAll(Litmus.Case testCase) {
        return columns().stream()
                .allMatch(column -> column.isComplete(testCase)
                        && !column.runsOf(testCase).outcomes().isEmpty());
    }

    private boolean differs(Litmus.Case testCase) {
        return columns().stream()
                        .map(column -> Set.copyOf(column.runsOf(testCase).outcomes()))
                        .distinct()
                        .count()
                > 1;
    }

    private List<Column> columns() {
        return byKernel.values().stream().<Column>map(OutcomeTable::tested).toList();
    }

    /** The test with each case that any of the kernels has run. */
    private Litmus test() {
        Map<Map<String, String>, Litmus.Case> cases = new LinkedHashMap<>();
        for (OutcomeTable<?> table : byKernel.values()) {
            table.test().cases().forEach(testCase -> cases.putIfAbsent(testCase.values(), testCase));
        }
        return byKernel.values().iterator().next().test().withCases(List.copyOf(cases.values()));
    }
}
