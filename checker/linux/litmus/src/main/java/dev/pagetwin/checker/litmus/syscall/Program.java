package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A test program: its settings, and the calls of up to three processes in one global order. */
public record Program(Call setup, List<Call> calls) {
    /** Stands for a call's index where there is no such call. */
    public static final int NO_CALL = -1;

    public Program {
        calls = List.copyOf(calls);
    }

    /**
     * A setup and calls, separated by line breaks or semicolons.
     *
     * @throws IllegalArgumentException with what was found and what was expected
     */
    public static Program parse(String text) {
        List<Call> parsed =
                Stream.of(text.strip().split("[;\n]")).map(Call::parse).toList();
        if (parsed.get(0).type() != CallType.SETUP) {
            throw new IllegalArgumentException("found " + parsed.get(0).type().text() + ", expected setup");
        }
        return new Program(parsed.get(0), parsed.subList(1, parsed.size()));
    }

    public static Program of(Call setup, List<Step> steps) {
        return new Program(
                setup, steps.stream().flatMap(step -> step.calls().stream()).toList());
    }

    /** A step is a single call, or all calls of one race. */
    public List<Step> steps() {
        List<Step> steps = new ArrayList<>();
        int first = 0;
        while (first < calls.size()) {
            int racingCalls = calls.get(first).get(Arg.RACE);
            int next = first + 1 + racingCalls;
            steps.add(new Step(calls.subList(first, Math.min(calls.size(), next))));
            first = next;
        }
        return steps;
    }

    /**
     * An undefined race becomes its calls in sequence. An unchecked program keeps the undefined calls that it may make.
     */
    public Program withoutUndefinedCalls() {
        List<Call> kept = new ArrayList<>();
        Memory memory = Memory.initial(setup);
        Deque<Step> steps = new ArrayDeque<>(steps());
        while (!steps.isEmpty()) {
            Step step = steps.removeFirst();
            Memory after = step.predictVmas(memory);
            if (after != null) {
                kept.addAll(step.calls());
                memory = after;
            } else if (step.first().has(Arg.RACE)) {
                // Going backwards keeps them in their order.
                for (int i = step.calls().size() - 1; i >= 0; i--) {
                    steps.addFirst(
                            new Step(step.calls().get(i).with(Arg.RACE, 0).with(Arg.DELAY, 0)));
                }
            }
        }
        return new Program(setup, kept);
    }

    public Program with(int index, UnaryOperator<Call> change) {
        List<Call> changed = new ArrayList<>(calls);
        changed.set(index, change.apply(calls.get(index)));
        return new Program(setup, changed);
    }

    public Program map(UnaryOperator<Call> change) {
        return new Program(setup, calls.stream().map(change).toList());
    }

    public Program firstCalls(int count) {
        return new Program(setup, calls.subList(0, count));
    }

    public Program asUnchecked() {
        return new Program(setup.with(Arg.UNCHECKED, true), calls);
    }

    public boolean uses(Arg arg) {
        return setup.has(arg) || calls.stream().anyMatch(call -> call.has(arg));
    }

    @Override
    public String toString() {
        return Stream.concat(Stream.of(setup), calls.stream())
                .map(Call::toString)
                .collect(Collectors.joining("\n"));
    }

    public Program followedBy(List<Call> more) {
        return new Program(setup, Stream.concat(calls.stream(), more.stream()).toList());
    }
}
