package dev.pagetwin.checker.linux.compare;

import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.observe.Observable;
import dev.pagetwin.checker.linux.observe.Observable.Category;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Subject;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.state.Race;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.triage.ProgramSlice;
import dev.pagetwin.checker.linux.vm.Vm;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A behaviour change: the transitions in which one observable differs from the base.
 *
 * @param state that after the shortest of them whose difference does not depend on timing; of a race, that before it
 * @param program the calls of that example, without those that observe it
 * @param others the names of the further observables that differ in the example
 */
public record Change(
        Difference difference,
        State state,
        Program program,
        Finding counterexample,
        List<Transition> transitions,
        SortedSet<String> others) {

    /** Whether only a race shows it. Its example then ends with the second call of that race. */
    public boolean inRace() {
        return program.uses(Arg.RACE);
    }

    static Change of(JobResult.ChangedRace changed) {
        Race race = changed.race();
        List<Difference> all = changed.differences();
        Difference shown = Collections.min(
                all, Comparator.comparing(one -> one.observable().category()));
        return new Change(
                shown,
                changed.from(),
                ProgramSlice.through(race.observed(), race.first()),
                counterexample(race.observed(), race.first(), shown),
                List.of(),
                others(all, shown));
    }

    private static Finding counterexample(Program whole, int call, Difference shown) {
        String message = "is " + shown.now() + ", was " + shown.was();
        return new Finding(
                whole, new Failure(Failure.Kind.CHANGE, shown.observable().toString(), call, message, "", null, 0));
    }

    private static SortedSet<String> others(List<Difference> all, Difference shown) {
        SortedSet<String> others = new TreeSet<>();
        all.forEach(one -> others.add(one.observable().name()));
        others.remove(shown.observable().name());
        return others;
    }

    /** The observable of a {@link #counterexample} on any kernel. Null if the program fails there. */
    public static @Nullable String valueOn(Vm.Image kernel, Finding counterexample) {
        Program whole = counterexample.program();
        Program path = ProgramSlice.through(whole, counterexample.failure().call() - 1);
        if (path.equals(whole)) {
            return null;
        }
        try (Runner runner = new Runner(kernel)) {
            Subject.Observed seen = new Subject(runner, any -> {}).observe(null, path, whole);
            return seen.outcome().failure() == null
                    ? seen.behaviour().value(counterexample.failure().subject())
                    : null;
        }
    }

    SortedSet<String> names() {
        SortedSet<String> names = new TreeSet<>(others);
        names.add(difference.observable().name());
        return names;
    }

    /** Identifies the change across runs. */
    public String signature() {
        return "behaviour change" + (inRace() ? " in a race: " : ": ") + String.join(", ", names());
    }

    /**
     * Covers the transitions that differ with few changes. One cause moves many observables, so a transition is mostly in
     * one change only: that of its result or data if these differ, else that of its most widespread observable.
     *
     * @param transitions shortest first
     * @param simplified gives a simpler transition in which the named observable differs too, or the same
     * @param lasting gives the differences of a transition that do not depend on timing. It is slow.
     */
    static List<Change> group(
            Capabilities kernel,
            List<Transition> transitions,
            BiFunction<Transition, String, Transition> simplified,
            Function<Transition, List<Difference>> lasting) {
        List<Transition> left = new ArrayList<>(transitions);
        Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();
        Set<String> explained = new HashSet<>();
        Function<Transition, List<Difference>> differences =
                one -> confirmed.getOrDefault(one, one.differences()).stream()
                        .filter(difference ->
                                !explained.contains(difference.observable().name()))
                        .toList();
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
                Transition simpler = simplified.apply(members.get(0), name);
                Transition example = has(confirmed.computeIfAbsent(simpler, lasting), name) ? simpler : members.get(0);
                Change change = of(kernel, name, example, members, differences);
                changes.add(change);
                // A counter that differs everywhere must not stand for what happens to the pages.
                boolean whole = concernsPages(differences.apply(example));
                left.removeIf(
                        one -> has(differences.apply(one), name) && (whole || !concernsPages(differences.apply(one))));
                explained.addAll(whole ? Set.of() : change.names());
            }
        }

        return changes;
    }

    private static Change of(
            Capabilities kernel,
            String name,
            Transition example,
            List<Transition> members,
            Function<Transition, List<Difference>> differences) {
        Difference shown = differences.apply(example).stream()
                .filter(one -> one.observable().name().equals(name))
                .findFirst()
                .orElseThrow();
        return new Change(
                shown,
                example.after(),
                example.program(),
                counterexample(
                        Visit.compared(example.space(kernel)),
                        example.program().calls().size(),
                        shown),
                members,
                others(differences.apply(example), shown));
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

    private static boolean concernsPages(List<Difference> differences) {
        return differences.stream()
                .map(one -> one.observable().category())
                .anyMatch(category -> category == Category.PAGE_STATE || category.compareTo(Category.DATA) <= 0);
    }

    static boolean has(List<Difference> differences, String name) {
        return differences.stream().anyMatch(one -> one.observable().name().equals(name));
    }
}
