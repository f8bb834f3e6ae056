package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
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
 * One behaviour change in the report. It is about one <i>observable</i>, such as a call's result or a counter, and
 * shows one short transition, the <i>example</i>.
 *
 * @param state the state after the example's call
 * @param transitions the transitions in which the observable differs, except those that earlier changes cover
 * @param otherObservableNames the other observables that differ in the example and were not yet reported
 */
public record Change(
        Difference difference,
        State state,
        Program program,
        Finding counterexample,
        List<Transition> transitions,
        SortedSet<String> otherObservableNames) {

    static Change of(
            Capabilities kernel,
            String observable,
            Transition example,
            List<Difference> differences,
            List<Transition> transitions) {
        Difference difference = findDifference(differences, observable).orElseThrow();
        return new Change(
                difference,
                example.after(),
                example.program(),
                toCounterexample(kernel, example, difference),
                transitions,
                namesOfOthers(differences, observable));
    }

    static Optional<Difference> findDifference(List<Difference> differences, String observable) {
        return differences.stream()
                .filter(difference -> difference.observable().name().equals(observable))
                .findFirst();
    }

    /**
     * A replay needs a failure, so the difference poses as one of the example's call, with the observable as its
     * subject.
     */
    private static Finding toCounterexample(Capabilities kernel, Transition example, Difference difference) {
        Program withObservingCalls = example.addressSpaceAfter(kernel).comparisonProgram();
        // Calls are numbered from 1, and the example's call is the last of its program.
        int callNumber = example.program().calls().size();
        String message = "is " + difference.now() + ", was " + difference.was();
        Failure failure = new Failure(
                Failure.Kind.CHANGE,
                /* subject= */ difference.observable().toString(),
                callNumber,
                message,
                /* detail= */ "",
                /* mismatch= */ null,
                /* amount= */ 0);
        return new Finding(withObservingCalls, failure);
    }

    private static SortedSet<String> namesOfOthers(List<Difference> differences, String observable) {
        SortedSet<String> others = new TreeSet<>();
        differences.forEach(difference -> others.add(difference.observable().name()));
        others.remove(observable);
        return others;
    }

    /** Returns null if the program fails on that kernel. */
    public @Nullable String valueOn(Vm.Image kernel) {
        Behaviour behaviour = behaviourOn(kernel, counterexample);
        return behaviour == null ? null : behaviour.value(difference.observable());
    }

    /** Returns null if the program fails, or lacks the recorded call. */
    public static @Nullable String valueOfSavedChangeOn(Vm.Image kernel, Finding saved) {
        Behaviour behaviour = behaviourOn(kernel, saved);
        return behaviour == null
                ? null
                : behaviour.valueOfSavedSubject(saved.failure().subject());
    }

    private static @Nullable Behaviour behaviourOn(Vm.Image kernel, Finding counterexample) {
        Program whole = counterexample.program();
        int differingCall = counterexample.failure().call();
        Program beforeCall = ProgramSlice.through(whole, differingCall - 1);
        if (beforeCall.equals(whole)) {
            // The program ends before that call, so there is nothing to observe.
            return null;
        }
        try (Runner runner = new Runner(kernel)) {
            MeteredKernel metered = new MeteredKernel(runner, /* listener= */ _ -> {});
            MeteredKernel.Observed seen = metered.observe(/* earlier= */ null, beforeCall, whole);
            return seen.outcome().failure() == null ? seen.behaviour() : null;
        }
    }

    SortedSet<String> observableNames() {
        SortedSet<String> names = new TreeSet<>(otherObservableNames);
        names.add(difference.observable().name());
        return names;
    }

    /** Identifies the change across runs. */
    public String signature() {
        return "behaviour change: " + String.join(", ", observableNames());
    }
}
