package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.checker.kernel.observe.Observable;
import dev.pagetwin.checker.kernel.observe.Observable.Category;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A behaviour change: the transitions in which one observable differs from the base.
 *
 * @param example the shortest of them whose difference does not depend on timing
 * @param others the names of the further observables that differ in the example
 */
public record Change(
        Difference difference, Transition example, List<Transition> transitions, SortedSet<String> others) {
    /**
     * The changes of a search.
     *
     * @param timed in how many transitions something differed only by timing
     */
    public record All(List<Change> changes, int timed) {}

    /** Whether only a race shows it. Its example then ends with the second call of that race. */
    public boolean inRace() {
        return example.program().uses(Arg.RACE);
    }

    Finding counterexample(Capabilities kernel) {
        Program program = example.program();
        Call setup = example.open() ? program.setup().with(Arg.UNCHECKED, true) : program.setup();
        List<Call> calls = new ArrayList<>(program.calls());
        int first = calls.size();
        if (inRace()) {
            first--;
            List<Call> inSequence =
                    calls.stream().map(call -> call.with(Arg.RACE, 0)).toList();
            calls.addAll(example.from().root().occupancy(Alphabet.after(new Program(setup, inSequence))));
        } else {
            calls = Expander.whole(example.from(), example.move(kernel), true).calls();
        }
        Program whole = new Program(setup, calls);
        String observable = difference.observable().toString();
        String message = "is " + difference.now() + ", was " + difference.was();
        return new Finding(
                whole.defined().equals(whole) ? whole : new Program(setup.with(Arg.UNCHECKED, true), calls),
                new Failure(Failure.Kind.CHANGE, observable, first, message, "", null, 0));
    }

    /** The observable of a {@link Kernels#counterexample} on any kernel. Null if the program fails there. */
    public static @Nullable String valueOn(Vm.Image kernel, Finding counterexample) {
        try (Subject subject = new Subject(new Subject.Image(kernel))) {
            return subject.value(counterexample);
        }
    }

    /** An observable that differs without a race differs in races too, which says nothing new. */
    static List<Change> withRaces(List<Change> sequential, List<Change> inRaces) {
        Set<String> known = new HashSet<>();
        sequential.forEach(change -> known.addAll(change.names()));
        return Stream.concat(sequential.stream(), inRaces.stream().filter(change -> !known.containsAll(change.names())))
                .toList();
    }

    private SortedSet<String> names() {
        SortedSet<String> names = new TreeSet<>(others);
        names.add(difference.observable().name());
        return names;
    }

    /** Identifies the change across runs. */
    public String signature() {
        return "behaviour change" + (inRace() ? " in a race: " : ": ") + String.join(", ", names());
    }

    /**
     * Covers the transitions that differ with few changes. One cause moves many observables, so each transition is in
     * one change only: that of its result or data if these differ, else that of its most widespread observable.
     *
     * @param transitions shortest first
     * @param lasting gives the differences of a transition that do not depend on timing. It is slow.
     */
    static All group(List<Transition> transitions, Function<Transition, List<Difference>> lasting) {
        List<Transition> left = new ArrayList<>(transitions);
        Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();
        Function<Transition, List<Difference>> differences = one -> confirmed.getOrDefault(one, one.differences());
        List<Change> changes = new ArrayList<>();
        while (true) {
            left.removeIf(one -> differences.apply(one).isEmpty());
            if (left.isEmpty()) {
                break;
            }
            String name = next(left, differences);
            List<Transition> members = new ArrayList<>();
            for (Transition one : left) {
                // Once one has shown that the observable can differ for good, the others are believed.
                if (members.isEmpty() && has(differences.apply(one), name)) {
                    confirmed.computeIfAbsent(one, lasting);
                }
                if (has(differences.apply(one), name)) {
                    members.add(one);
                }
            }
            if (!members.isEmpty()) {
                changes.add(of(name, members, differences));
                left.removeIf(one -> has(differences.apply(one), name));
            }
        }
        changes.sort(
                Comparator.comparing(change -> change.difference.observable().category()));
        long timed = confirmed.entrySet().stream()
                .filter(entry ->
                        entry.getValue().size() < entry.getKey().differences().size())
                .count();
        return new All(changes, (int) timed);
    }

    private static Change of(
            String name, List<Transition> members, Function<Transition, List<Difference>> differences) {
        Transition example = members.get(0);
        SortedSet<String> others = new TreeSet<>();
        differences.apply(example).forEach(one -> others.add(one.observable().name()));
        others.remove(name);
        Difference shown = differences.apply(example).stream()
                .filter(one -> one.observable().name().equals(name))
                .findFirst()
                .orElseThrow();
        return new Change(shown, example, members, others);
    }

    private static String next(List<Transition> left, Function<Transition, List<Difference>> differences) {
        Map<Observable, Integer> counts = new LinkedHashMap<>();
        for (Transition transition : left) {
            differences.apply(transition).stream()
                    .map(one -> new Observable(
                            one.observable().category(), one.observable().name(), ""))
                    .distinct()
                    .forEach(anywhere -> counts.merge(anywhere, 1, Integer::sum));
        }
        return counts.keySet().stream()
                .min(Comparator.comparing(
                                (Observable one) -> Math.min(one.category().ordinal(), Category.PROCESS.ordinal()))
                        .thenComparing(one -> -counts.getOrDefault(one, 0))
                        .thenComparing(Observable::category))
                .orElseThrow()
                .name();
    }

    private static boolean has(List<Difference> differences, String name) {
        return differences.stream().anyMatch(one -> one.observable().name().equals(name));
    }
}
