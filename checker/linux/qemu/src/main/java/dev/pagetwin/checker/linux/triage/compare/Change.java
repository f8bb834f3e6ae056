package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One change of behaviour that a patch causes, as a report shows it. A {@link Transition} is one call in one state of
 * the search, and an <i>observable</i> is something that a process can see, such as a result or a counter. A change
 * groups the transitions in which one observable differs from the base, the kernel without the patch. Its
 * <i>example</i> is the shortest of those transitions in which a second run has confirmed the difference.
 *
 * @param difference how the observable differs in the example
 * @param state the state after the example
 * @param program the calls of the example, without the final calls that only read the observables
 * @param counterexample the example with the observing calls, for a replay
 * @param transitions all transitions of the group
 * @param otherObservableNames the names of the further observables that differ in the example
 */
public record Change(
        Difference difference,
        State state,
        Program program,
        Finding counterexample,
        List<Transition> transitions,
        SortedSet<String> otherObservableNames) {

    /**
     * Creates the change of one observable.
     *
     * @param differences the confirmed differences of the example
     * @param members all transitions in which the observable differs
     */
    static Change of(
            Capabilities kernel,
            String observable,
            Transition example,
            List<Difference> differences,
            List<Transition> members) {
        Difference shown = findDifference(differences, observable).orElseThrow();
        Finding counterexample = counterexample(
                example.addressSpaceAfter(kernel).comparisonProgram(),
                example.program().calls().size(),
                shown);
        return new Change(
                shown,
                example.after(),
                example.program(),
                counterexample,
                members,
                otherObservables(differences, shown));
    }

    private static Finding counterexample(Program whole, int call, Difference shown) {
        String message = "is " + shown.now() + ", was " + shown.was();
        Failure failure = new Failure(
                Failure.Kind.CHANGE,
                shown.observable().toString(),
                call,
                message,
                /* detail= */ "",
                /* mismatch= */ null,
                /* amount= */ 0);
        return new Finding(whole, failure);
    }

    private static SortedSet<String> otherObservables(List<Difference> differences, Difference shown) {
        SortedSet<String> others = new TreeSet<>();
        differences.forEach(difference -> others.add(difference.observable().name()));
        others.remove(shown.observable().name());
        return others;
    }

    /**
     * Replays a {@link #counterexample} on a kernel, and returns the value of its observable. Returns null if the
     * program fails there.
     */
    public static @Nullable String valueOn(Vm.Image kernel, Finding counterexample) {
        Program whole = counterexample.program();
        // The calls that lead to the state in which the changed call is made.
        Program path = ProgramSlice.through(whole, counterexample.failure().call() - 1);
        if (path.equals(whole)) {
            // The program ends before the changed call, so there is nothing to observe.
            return null;
        }
        try (Runner runner = new Runner(kernel)) {
            MeteredKernel.Observed seen =
                    new MeteredKernel(runner, unused -> {}).observe(/* earlier= */ null, path, whole);
            return seen.outcome().failure() == null
                    ? seen.behaviour().value(counterexample.failure().subject())
                    : null;
        }
    }

    /** The names of all observables that differ in the example. */
    SortedSet<String> observableNames() {
        SortedSet<String> names = new TreeSet<>(otherObservableNames);
        names.add(difference.observable().name());
        return names;
    }

    /** Identifies the change across runs. */
    public String signature() {
        return "behaviour change: " + String.join(", ", observableNames());
    }

    /** The first difference in an observable of this name. */
    static Optional<Difference> findDifference(List<Difference> differences, String observable) {
        return differences.stream()
                .filter(difference -> difference.observable().name().equals(observable))
                .findFirst();
    }
}
