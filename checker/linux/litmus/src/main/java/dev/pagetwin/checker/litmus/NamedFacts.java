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
 * The facts that a litmus test asks for by name, and their effect on what a run reports. A litmus test is a short
 * program of system calls. A {@link Fact} is something that a call reports, such as {@code 5:tag}, the tag that call 5
 * reads. The facts of one run are its <em>outcome</em>.
 *
 * <p>Each call reports some facts by default, such as its result. A test names a fact in an assertion, or in a line
 * such as {@code show 5:faults}. This has two effects:
 *
 * <ul>
 *   <li>A measure (a cost or a counter, such as {@code faults}) is in the outcome only if the test names it.
 *   <li>The call {@code observe} reports dozens of facts about pages by default. If a {@code show} line refers to that
 *       call, the call is <em>narrowed</em>: it reports only the named facts.
 * </ul>
 *
 * @param named the facts in the test's {@code show} lines and assertions
 * @param narrowedObserveCalls the indexes of the narrowed calls
 */
public record NamedFacts(List<Fact> named, List<Integer> narrowedObserveCalls) {
    static final NamedFacts NONE = new NamedFacts(List.of(), List.of());

    /** Combines the facts of the {@code show} lines ({@code shown}) with those of the assertions ({@code claimed}). */
    static NamedFacts of(Program program, List<Fact> shown, List<Fact> claimed) {
        Set<Fact> named = new LinkedHashSet<>(shown);
        named.addAll(claimed);
        List<Integer> narrowed = shown.stream()
                .map(Fact::call)
                .filter(call -> program.calls().get(call).type() == CallType.OBSERVE)
                .toList();
        return new NamedFacts(List.copyOf(named), narrowed);
    }

    /**
     * Returns these facts with the indexes of their calls adjusted. A test's line {@code any} is replaced by the calls
     * of {@code choice}, which shifts the later calls. If that has dropped a call, its facts are dropped too.
     */
    NamedFacts renumberedFor(AnyChoice choice) {
        return new NamedFacts(
                named.stream()
                        .map(fact -> new Fact(choice.indexInProgram(fact.call()), fact.name()))
                        .filter(fact -> fact.call() != Program.NO_CALL)
                        .toList(),
                narrowedObserveCalls.stream().map(choice::indexInProgram).toList());
    }

    /** The names of the facts that an outcome has for a call. {@code index} is the call's index, from 0. */
    public Set<String> factNamesOfCall(int index, Call call) {
        Set<String> names = new LinkedHashSet<>(
                narrowedObserveCalls.contains(index) ? List.of() : RunOutcome.factNamesShownBy(call));
        named.stream().filter(fact -> fact.call() == index).forEach(fact -> names.add(fact.name()));
        return names;
    }

    /**
     * Returns the outcome of a run as the test wants it: with its {@code observe} calls narrowed, and the named
     * measures added.
     *
     * @param reported the facts that the run's calls have reported
     * @param measures gives the value of a measure
     */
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
