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
 * The facts that a case of a litmus test asks for by name. An outcome has these in addition to the facts that each call
 * shows anyway.
 *
 * @param named the facts of its {@code show} lines and claims
 * @param narrowedObserveCalls the indexes of the {@code observe} calls that a {@code show} line names. Their outcome is
 *     narrowed to the named facts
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

    /** Returns these facts with their calls counted as in the program that results from a choice for {@code any}. */
    NamedFacts renumberedFor(AnyChoice choice) {
        return new NamedFacts(
                named.stream()
                        .map(fact -> new Fact(choice.indexInProgram(fact.call()), fact.name()))
                        .filter(fact -> fact.call() != Program.NO_CALL)
                        .toList(),
                narrowedObserveCalls.stream().map(choice::indexInProgram).toList());
    }

    /** The names of the facts, costs and counters that the outcome has for a call, which is counted from 0. */
    public Set<String> shownBy(int index, Call call) {
        Set<String> names = new LinkedHashSet<>(
                narrowedObserveCalls.contains(index) ? List.of() : RunOutcome.factNamesShownBy(call));
        named.stream().filter(fact -> fact.call() == index).forEach(fact -> names.add(fact.name()));
        return names;
    }

    /**
     * Returns the outcome of a run as the test wants it: narrowed, and with the named costs and counters added.
     *
     * @param shown the facts that the run's calls have shown
     * @param measures gives the value of a cost or a counter
     */
    public RunOutcome outcomeOf(RunOutcome shown, BiFunction<CallMeasure, Fact, String> measures) {
        List<Map<String, List<String>>> calls = new ArrayList<>();
        for (int call = 0; call < shown.factsByCall().size(); call++) {
            Map<String, List<String>> facts = new LinkedHashMap<>();
            if (!narrowedObserveCalls.contains(call)) {
                facts.putAll(shown.factsByCall().get(call));
            }
            for (Fact fact : named) {
                if (fact.call() == call) {
                    CallMeasure measure = CallMeasure.named(fact.name());
                    facts.put(
                            fact.name(),
                            measure == null ? fact.valuesIn(shown) : List.of(measures.apply(measure, fact)));
                }
            }
            calls.add(facts);
        }
        return new RunOutcome(calls);
    }
}
