package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The facts that a litmus test asks for.
 *
 * @param named the facts of its {@code show} lines and claims
 * @param narrowed the calls of {@code observe} that a {@code show} line names, counted from 0. They have only named facts.
 */
public record NamedFacts(List<Fact> named, List<Integer> narrowed) {

    static final NamedFacts NONE = new NamedFacts(List.of(), List.of());

    static NamedFacts of(Litmus.Case testCase, List<Fact> shown, List<Claim> claims) {
        Set<Fact> named = new LinkedHashSet<>(shown);
        for (Claim claim : claims) {
            if (claim.covers(testCase)) {
                named.addAll(claim.facts());
            }
        }
        List<Integer> narrowed = shown.stream()
                .map(Fact::call)
                .filter(call -> testCase.program().calls().get(call).type() == CallType.OBSERVE)
                .toList();
        return new NamedFacts(List.copyOf(named), narrowed);
    }

    /** Returns the outcome of a run. {@code numbers} says where each call of the test is in the program, from 1. */
    Answer outcomeOf(Worker worker, Program program, Trace trace, List<Integer> numbers) {
        Measurement measurement = new Measurement(worker, program, trace);
        Answer shown = Answer.of(program, trace, numbers);
        List<Map<String, List<String>>> calls = new ArrayList<>();
        for (int call = 0; call < numbers.size(); call++) {
            Map<String, List<String>> facts = new LinkedHashMap<>();
            if (!narrowed.contains(call)) {
                facts.putAll(shown.calls().get(call));
            }
            for (Fact fact : named) {
                if (fact.call() == call) {
                    CallMeasure measure = CallMeasure.named(fact.name());
                    facts.put(
                            fact.name(),
                            measure == null
                                    ? fact.valuesIn(shown)
                                    : List.of(measurement.value(measure, fact.name(), numbers.get(call))));
                }
            }
            calls.add(facts);
        }
        return new Answer(calls);
    }
}
