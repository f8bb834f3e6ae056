package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;

/**
 * Judges what a test program has observed on a real kernel, one {@link Step} at a time. A step is a single call, or a
 * race: one call in a first thread, during which a second thread makes further calls. Immutable.
 *
 * <p>The oracle keeps every {@link Memory} state that explains the observations so far. For a step, it tries each state
 * with each order of the step's calls, and keeps the results that the calls' {@link Rule}s accept. If none is left, the
 * kernel has violated the specification.
 *
 * @param states the states that explain all observations so far: one, or several after a race
 */
public record SyscallOracle(List<Memory> states) {
    /**
     * If there are more states than this, they are merged into one, in which a page may have any content that it had in
     * one of them. Merging can hide a violation, but never causes a false one.
     */
    private static final int MAX_STATES = 4;

    public static SyscallOracle initial(Call setup) {
        return new SyscallOracle(List.of(Memory.initial(setup)));
    }

    /** One of the states. All have the same VMAs. */
    public Memory memory() {
        return states.get(0);
    }

    /**
     * Returns the oracle after a step. Unless the program is unchecked, the step must be one whose behaviour the
     * specification predicts.
     *
     * @param seen one observation for each call of the step
     * @throws Violation if no state and no order of the calls explains them
     */
    public SyscallOracle after(Step step, List<Observation> seen) throws Violation {
        if (memory().isUnchecked()) {
            // A program with unchecked=yes may make calls that the specification cannot predict. So only munmap.all is
            // judged. It unmaps everything, and returns how much locked and hugetlb memory the kernel still counts.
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
     * Whether the calls of a race may take effect in one order on one page, and in another order on the next. No single
     * state describes that outcome, so the states must be merged. It cannot happen if one of the two threads makes just
     * one memory access, since an access happens at one moment.
     */
    private static boolean mayOrderEachPageDifferently(Step step) {
        List<Call> secondThread = step.racingCalls();
        boolean secondIsSingleAccess =
                secondThread.size() == 1 && secondThread.get(0).type().isMemoryAccess();
        return step.isRace() && !step.first().type().isMemoryAccess() && !secondIsSingleAccess;
    }

    /** Applies the calls of a step in one order, and checks their observations. */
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
     * Whether an access may fail although its VMA permits it: after an injected allocation or I/O failure, under a
     * memory limit, or in a race with a truncation. Even then it must never return wrong contents.
     */
    private static boolean mayFail(Memory memory, Step step, Call call) {
        if (!Rule.hasNoInjectedFailureOrLimit(memory, call)) {
            return true;
        }
        return step.isRace() && step.calls().stream().anyMatch(other -> other.type() == CallType.TRUNCATE);
    }
}
