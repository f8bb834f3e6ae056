package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * The facts that a test names in claims and {@code show} lines. Only named measures are in an outcome. An
 * {@code observe} to which a {@code show} line refers is narrowed: it reports only the named facts.
 */
public record NamedFacts(List<Fact> named, List<Integer> narrowedObserveCalls) {
    static final NamedFacts NONE = new NamedFacts(List.of(), List.of());

    static NamedFacts of(Program program, List<Fact> shown, List<Fact> claimed) {
        Set<Fact> named = new LinkedHashSet<>(shown);
        named.addAll(claimed);
        List<Integer> narrowed = shown.stream()
                .map(Fact::call)
                .filter(call -> program.calls().get(call).type() == CallType.OBSERVE)
                .toList();
        return new NamedFacts(List.copyOf(named), narrowed);
    }

    /** Drops the facts of a call that the choice has dropped. */
    NamedFacts renumberedFor(AnyChoice choice) {
        return new NamedFacts(
                named.stream()
                        .map(fact -> new Fact(choice.indexInProgram(fact.call()), fact.name()))
                        .filter(fact -> fact.call() != Program.NO_CALL)
                        .toList(),
                narrowedObserveCalls.stream().map(choice::indexInProgram).toList());
    }

    public Set<String> factNamesOfCall(int index, Call call) {
        Set<String> names = new LinkedHashSet<>(
                narrowedObserveCalls.contains(index) ? List.of() : RunOutcome.factNamesShownBy(call));
        named.stream().filter(fact -> fact.call() == index).forEach(fact -> names.add(fact.name()));
        return names;
    }

    public RunOutcome outcomeOf(RunOutcome reported, BiFunction<CallMeasure, Fact, String> measures) {
        List<Map<String, List<String>>> calls = new ArrayList<>();
        for (int call = 0; call < reported.factsByCall().size(); call++) {
            Map<String, List<String>> facts = new LinkedHashMap<>();
            if (!narrowedObserveCalls.contains(call)) {
                facts.putAll(reported.factsByCall().get(call));
            }
            for (Fact fact : named) {
                if (fact.call() == call) {
                    CallMeasure measure = CallMeasure.named(fact.name());
                    List<String> values =
                            measure != null ? List.of(measures.apply(measure, fact)) : fact.valuesIn(reported);
                    facts.put(fact.name(), values);
                }
            }
            calls.add(facts);
        }
        return new RunOutcome(calls);
    }
}
