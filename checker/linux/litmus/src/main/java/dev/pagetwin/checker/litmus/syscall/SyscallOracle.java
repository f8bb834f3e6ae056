package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;

/**
 * Judges what a program has observed on a real kernel, one {@link Step} at a time. Immutable. It keeps every state that
 * explains the observations so far, in some order of each race. If none is left, that is a violation.
 */
public record SyscallOracle(List<Memory> states) {
    /** More states are merged into one, which can hide a violation, but never causes a false one. */
    private static final int MAX_STATES = 4;

    public static SyscallOracle initial(Call setup) {
        return new SyscallOracle(List.of(Memory.initial(setup)));
    }

    /** One of the states, which all have the same VMAs. */
    public Memory memory() {
        return states.get(0);
    }

    /**
     * The step must be defined, unless the program is unchecked. {@code seen} has an observation for each call.
     *
     * @throws Violation if no state and no order of the calls explains them
     */
    public SyscallOracle after(Step step, List<Observation> seen) throws Violation {
        if (memory().isUnchecked()) {
            // In an unchecked program only munmap.all is judged, which returns the locked and hugetlb memory that is
            // left.
            if (step.first().type() == CallType.MUNMAP_ALL) {
                Rule.requireResult(0, memory(), seen.get(0));
            }
            return this;
        }
        List<Memory> next = new ArrayList<>();
        List<Violation> violations = new ArrayList<>();
        for (Memory state : states) {
            for (List<Integer> order : step.possibleOrders()) {
                try {
                    Memory after = judgeInOrder(state, step, order, seen);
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
        if (mayOrderEachPageDifferently(step) || next.size() > MAX_STATES) {
            return new SyscallOracle(
                    List.of(next.stream().reduce(Memory::unionWith).orElseThrow()));
        }
        return new SyscallOracle(next);
    }

    /**
     * If so, no single state describes the outcome, and the states must be merged. It cannot happen if one thread makes
     * just one access, which happens at one moment.
     */
    private static boolean mayOrderEachPageDifferently(Step step) {
        List<Call> secondThread = step.racingCalls();
        boolean secondIsSingleAccess =
                secondThread.size() == 1 && secondThread.get(0).type().isMemoryAccess();
        return step.isRace() && !step.first().type().isMemoryAccess() && !secondIsSingleAccess;
    }

    private static Memory judgeInOrder(Memory before, Step step, List<Integer> order, List<Observation> seen)
            throws Violation {
        Memory memory = before;
        for (int index : order) {
            Call call = step.calls().get(index);
            // A call whose process gets SIGKILL reports nothing, so there is nothing to judge.
            if (!call.has(Arg.KILL)) {
                Observation observation = new Observation(
                        seen.get(index).result(), seen.get(index).pages(), mayFail(memory, step, call));
                try {
                    memory = call.rule().judge().apply(memory, call, observation);
                } catch (Violation violation) {
                    throw violation.inCall(index);
                }
            }
            memory = Step.applyEffect(memory, call);
            // If the call may have caused write faults, they may have ended userfaultfd's write protection.
            memory = WriteProtection.afterWriteFaults(memory, call);
        }
        return memory;
    }

    /**
     * An access may fail after an injected failure, under a memory limit, or in a race with a truncation. Even then it
     * must never return wrong contents.
     */
    private static boolean mayFail(Memory memory, Step step, Call call) {
        if (!Rule.hasNoInjectedFailureOrLimit(memory, call)) {
            return true;
        }
        return step.isRace() && step.calls().stream().anyMatch(other -> other.type() == CallType.TRUNCATE);
    }
}
