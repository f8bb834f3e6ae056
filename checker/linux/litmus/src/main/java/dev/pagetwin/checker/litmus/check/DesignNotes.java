package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    /**
     * Prints the pages' state at the end of the first case, so that the user sees what a PASS was about. Prints nothing
     * if the test has an {@code observe} call of its own.
     */
    private static final class EndState {
        private static final int INDENT = 4;

        private EndState() {}

        static List<String> lines(Litmus test, CaseRunner runner) {
            Litmus.Case firstCase = test.cases().get(0);
            // The final reads would change the state.
            Program program = firstCase.programWithoutFinalReads();
            if (program.calls().stream().anyMatch(call -> call.type() == CallType.OBSERVE)) {
                return List.of();
            }
            List<Call> observeCalls = observeAllMappedPages(program);
            CaseResult result = runner.run(test, firstCase.withProgram(program.followedBy(observeCalls)));
            List<Map.Entry<RunOutcome, CaseResult.Runs>> outcomes = result.outcomes().entrySet().stream()
                    .filter(entry -> meetsAssumptions(test, firstCase, entry.getKey()))
                    .toList();
            if (outcomes.isEmpty()) {
                return List.of();
            }
            RunOutcome shown = outcomes.get(0).getKey();
            String release = outcomes.get(0).getValue().release();
            String heading = "at the end" + (outcomes.size() > 1 ? " of one run" : "")
                    + (release.isEmpty() ? "" : " as Linux " + release)
                    + (test.cases().size() > 1 ? " (" + test.describe(List.of(firstCase)) + ")" : "");
            if (observeCalls.isEmpty()) {
                return Wrap.words("  - ", heading + ", nothing is mapped");
            }
            Table table = new Table("pages", "PTE", "page", "swap slot");
            for (int i = 0; i < observeCalls.size(); i++) {
                addRows(table, observeCalls.get(i), shown, program.calls().size() + i);
            }
            List<String> lines = new ArrayList<>(Wrap.words("  - ", heading + ":"));
            table.lines(Colours.PLAIN, Wrap.WIDTH - INDENT).forEach(line -> lines.add(" ".repeat(INDENT) + line));
            result.limits()
                    .keySet()
                    .forEach(limit -> lines.addAll(Wrap.words("    ? is unknown: ", limit.difference())));
            return lines;
        }

        private static boolean meetsAssumptions(Litmus test, Litmus.Case testCase, RunOutcome outcome) {
            return !test.breaksAssumption(testCase, testCase.anyChoice().renumberedAsInFile(outcome));
        }

        private static List<Call> observeAllMappedPages(Program program) {
            // Predict the final VMAs, and ignore a call whose effect cannot be predicted.
            Memory memory = Memory.initial(program.setup());
            for (Step step : Variant.withoutRaces(program).steps()) {
                memory = Objects.requireNonNullElse(step.predictVmas(memory), memory);
            }
            return AnyCalls.onAllPages(memory, Call.of(CallType.OBSERVE).with(Arg.VIEW, "each"));
        }

        private static void addRows(Table table, Call observe, RunOutcome outcome, int callIndex) {
            int start = 0;
            for (int end = 1; end <= observe.len(); end++) {
                List<String> cells = new PageCells(outcome, callIndex, start).cells();
                if (end == observe.len() || !cells.equals(new PageCells(outcome, callIndex, end).cells())) {
                    String toLastPage = end - start > 1 ? ".." + (observe.va() + end - 1) : "";
                    String label = observe.valueText(Arg.MM) + " " + (observe.va() + start) + toLastPage;
                    table.row(label, cells.get(0), cells.get(1), cells.get(2));
                    start = end;
                }
            }
        }
    }
}
