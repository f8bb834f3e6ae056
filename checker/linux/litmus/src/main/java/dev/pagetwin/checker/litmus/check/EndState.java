package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.Litmus;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Prints the state of the pages at the end of a litmus test, so that the user can see which state a PASS was about. It
 * runs the first case once more, with an {@code observe} of every mapped page appended. A test that has an
 * {@code observe} of its own gets no such table.
 */
final class EndState {
    private static final int INDENT = 4;

    private EndState() {}

    /** A table of the mapped pages after one run of the first case, as lines of a result. */
    static List<String> lines(Litmus test, CaseRunner runner) {
        Litmus.Case first = test.cases().get(0);
        Program program = first.withoutReadBack();
        if (program.calls().stream().anyMatch(call -> call.type() == CallType.OBSERVE)) {
            return List.of();
        }
        List<Call> observeCalls = observeAllMappedPages(program);
        CaseResult result = runner.run(test, first.withProgram(program.followedBy(observeCalls)));
        List<Map.Entry<RunOutcome, CaseResult.Runs>> outcomes = result.outcomes().entrySet().stream()
                .filter(outcome ->
                        !test.breaksAssumption(first, first.anyChoice().renumberedAsInFile(outcome.getKey())))
                .toList();
        if (outcomes.isEmpty()) {
            return List.of();
        }
        RunOutcome shown = outcomes.get(0).getKey();
        String release = outcomes.get(0).getValue().release();
        String heading = "at the end" + (outcomes.size() > 1 ? " of one run" : "")
                + (release.isEmpty() ? "" : " as Linux " + release)
                + (test.cases().size() > 1 ? " (" + test.describe(List.of(first)) + ")" : "");
        if (observeCalls.isEmpty()) {
            return Wrap.words("  - ", heading + ", nothing is mapped");
        }
        Table table = new Table("pages", "PTE", "page", "swap slot");
        for (int i = 0; i < observeCalls.size(); i++) {
            addRows(table, observeCalls.get(i), shown, program.calls().size() + i);
        }
        List<String> lines = new ArrayList<>(Wrap.words("  - ", heading + ":"));
        table.lines(Colours.PLAIN, Wrap.WIDTH - INDENT).forEach(line -> lines.add(" ".repeat(INDENT) + line));
        result.limits().keySet().forEach(limit -> lines.addAll(Wrap.words("    ? is unknown: ", limit.difference())));
        return lines;
    }

    /** An {@code observe} call for each stretch of pages that is mapped at the end of the program. */
    private static List<Call> observeAllMappedPages(Program program) {
        Memory memory = Memory.initial(program.setup());
        for (Step step : Variant.withoutRaces(program).steps()) {
            memory = Objects.requireNonNullElse(step.predictVmas(memory), memory);
        }
        return AnyCalls.onAllPages(memory, Call.of(CallType.OBSERVE).with(Arg.VIEW, "each"));
    }

    /**
     * Adds a row for each stretch of pages whose cells are equal.
     *
     * @param call the index of {@code observe} in the outcome
     */
    private static void addRows(Table table, Call observe, RunOutcome outcome, int call) {
        int first = 0;
        for (int page = 1; page <= observe.len(); page++) {
            List<String> cells = new PageCells(outcome, call, first).cells();
            if (page == observe.len() || !cells.equals(new PageCells(outcome, call, page).cells())) {
                String last = page - first > 1 ? ".." + (observe.va() + page - 1) : "";
                String pages = observe.valueText(Arg.MM) + " " + (observe.va() + first) + last;
                table.row(pages, cells.get(0), cells.get(1), cells.get(2));
                first = page;
            }
        }
    }
}
