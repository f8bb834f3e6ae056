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
 * One way in which a patched kernel behaves differently from the base, the kernel without the patch. A report has an
 * entry for each change.
 *
 * <p>An <i>observable</i> is something that a process can see, such as a call's result or a counter. A
 * {@link Transition} is one call, made in one state of memory. A change groups all transitions in which the same
 * observable differs between the kernels. The report shows only one of them, the <i>example</i>: the shortest
 * transition whose difference a second run has confirmed.
 *
 * @param difference how the observable differs in the example
 * @param state the state of memory after the example's call
 * @param program the calls that build the example's state, and then the example's call
 * @param counterexample that program followed by calls that read the observables, for a replay
 * @param transitions all transitions of the group
 * @param otherObservableNames the names of the other observables that differ in the example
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
        Program withObservingCalls = example.addressSpaceAfter(kernel).comparisonProgram();
        int callNumber = example.program().calls().size();
        Finding counterexample = counterexample(withObservingCalls, callNumber, shown);
        return new Change(
                shown,
                example.after(),
                example.program(),
                counterexample,
                members,
                otherObservables(differences, shown));
    }

    /** Describes a difference as a failure of the call with this number, counted from 1, so that it can be replayed. */
    private static Finding counterexample(Program whole, int callNumber, Difference shown) {
        String message = "is " + shown.now() + ", was " + shown.was();
        Failure failure = new Failure(
                Failure.Kind.CHANGE,
                /* subject= */ shown.observable().toString(),
                callNumber,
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
        // The failure's call is the call that behaves differently. The prefix has the calls before it.
        Program prefix = ProgramSlice.through(whole, counterexample.failure().call() - 1);
        if (prefix.equals(whole)) {
            // The program ends before that call, so there is nothing to observe.
            return null;
        }
        String observable = counterexample.failure().subject();
        try (Runner runner = new Runner(kernel)) {
            MeteredKernel metered = new MeteredKernel(runner, /* listener= */ unused -> {});
            MeteredKernel.Observed seen = metered.observe(/* earlier= */ null, prefix, whole);
            return seen.outcome().failure() == null ? seen.behaviour().value(observable) : null;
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
