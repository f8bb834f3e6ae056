package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;

/**
 * Judges what a program has observed on a real kernel, one {@link Step} at a time. Immutable.
 *
 * <p>The oracle keeps every {@link Memory} state that explains the observations so far. For a step, it tries each state
 * with each order of the step's calls, and keeps the results that the calls' {@link Rule}s accept. If none is left, the
 * kernel has violated the specification.
 *
 * @param states the states that explain all observations so far: one, or several after a race
 */
public record SyscallOracle(List<Memory> states) {
    /** Above this number the states are joined into one, which can hide a violation but never reports a false one. */
    private static final int MAX_STATES = 4;

    public static SyscallOracle initial(Call setup) {
        return new SyscallOracle(List.of(Memory.initial(setup)));
    }

    /** One of the states. All have the same VMAs. */
    public Memory memory() {
        return states.get(0);
    }

    /**
     * The oracle after a step that the specification defines.
     *
     * @param seen one observation for each call of the step
     * @throws Violation if no state and no order of the calls explains them
     */
    public SyscallOracle after(Step step, List<Observation> seen) throws Violation {
        if (memory().unchecked()) {
            // All that is checked in such a program is that no locked or hugetlb page is counted after munmap.all.
            if (step.first().type() == CallType.MUNMAP_ALL) {
                Rule.returns(0, memory(), seen.get(0));
            }
            return this;
        }
        List<Memory> next = new ArrayList<>();
        List<Violation> violations = new ArrayList<>();
        for (Memory state : states) {
            for (List<Integer> order : step.orders()) {
                try {
                    Memory after = inOrder(state, step, order, seen);
                    if (!next.contains(after)) {
                        next.add(after);
                    }
                } catch (Violation violation) {
                    violations.add(violation);
                }
            }
        }
        if (next.isEmpty()) {
            throw violations.get(0);
        }
        // A single access happens at one moment. Calls on ranges may pass each other, so each page has its own order.
        boolean oneOrder = step.first().type().access()
                || step.calls().size() == 2 && step.calls().get(1).type().access();
        boolean join = step.race() && !oneOrder || next.size() > MAX_STATES;
        return new SyscallOracle(
                join ? List.of(next.stream().reduce(Memory::join).orElseThrow()) : next);
    }

    /** Applies the calls of a step in one order, and checks their observations. */
    private static Memory inOrder(Memory before, Step step, List<Integer> order, List<Observation> seen)
            throws Violation {
        Memory memory = before;
        for (int index : order) {
            Call call = step.calls().get(index);
            if (!call.has(Arg.KILL)) {
                Observation observation = new Observation(
                        seen.get(index).result(), seen.get(index).pages(), mayFail(memory, step, call));
                try {
                    memory = call.rule().judge().apply(memory, call, observation);
                } catch (Violation violation) {
                    throw violation.inCall(index);
                }
            }
            memory = WriteProtection.afterWriteFaults(Step.effect(memory, call), call);
        }
        return memory;
    }

    /**
     * Whether an access may fail although its VMA permits it: after an injected failure, under a memory limit, or in a
     * race with a truncation. Even then it must never return wrong contents.
     */
    private static boolean mayFail(Memory memory, Step step, Call call) {
        return call.has(Arg.FAIL_NTH)
                || memory.setup().has(Arg.IO_ERRORS)
                || memory.setup().has(Arg.LIMIT)
                || step.race() && step.calls().stream().anyMatch(other -> other.type() == CallType.TRUNCATE);
    }
}
