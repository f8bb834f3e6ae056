package dev.pagetwin.checker.model.check.litmus;

import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.model.script.litmus.CaseResult;
import dev.pagetwin.checker.model.script.litmus.CaseRunner;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;

/** Shows the pages at the end of a test that has no {@code observe}, so that a PASS says which state it was about. */
final class EndState {
    private EndState() {}

    /** A statement for each stretch of mapped pages, after one run of the first case. */
    static List<String> describe(Litmus test, CaseRunner runner) {
        Litmus.Case first = test.cases().get(0);
        Program program = first.withoutReadBack();
        if (program.calls().stream().anyMatch(call -> call.type() == CallType.OBSERVE)) {
            return List.of();
        }
        List<Call> observers = observers(program);
        CaseResult result = runner.run(test, first.withProgram(program.then(observers)));
        List<Answer> outcomes = result.outcomes().keySet().stream()
                .filter(outcome -> !test.rulesOut(first, first.choice().asWritten(outcome)))
                .toList();
        if (outcomes.isEmpty()) {
            return List.of();
        }
        String end = "at the end" + (outcomes.size() > 1 ? " of one run" : "")
                + (test.cases().size() > 1 ? " (" + test.describe(List.of(first)) + ")" : "");
        List<String> statements = new ArrayList<>();
        for (int i = 0; i < observers.size(); i++) {
            statements.add(end + ", " + observers.get(i).with(Arg.VIEW, 0) + " -> "
                    + trueFacts(outcomes.get(0), program.calls().size() + i));
        }
        return statements.isEmpty() ? List.of(end + ", nothing is mapped") : statements;
    }

    private static List<Call> observers(Program program) {
        Memory memory = Memory.initial(program.setup());
        for (Step step : Variant.inSequence(program).steps()) {
            memory = Objects.requireNonNullElse(step.predict(memory), memory);
        }
        return AnyCalls.onAllPages(memory, Call.of(CallType.OBSERVE).with(Arg.VIEW, "each"));
    }

    private static String trueFacts(Answer outcome, int call) {
        StringJoiner text = new StringJoiner(" ").setEmptyValue("!present");
        for (String name : outcome.calls().get(call).keySet()) {
            Fact fact = new Fact(call, name);
            if (!fact.isUsualIn(outcome) && !Set.of(Answer.NO, Answer.UNKNOWN).containsAll(fact.valuesIn(outcome))) {
                text.add(fact.textIn(outcome));
            }
        }
        return text.toString();
    }
}
