package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The unit in which {@link SyscallOracle} judges a program: one call, or a race. A race is a first call, and the
 * calls that a second thread makes while the first is in progress.
 *
 * <p>A step is <em>defined</em> if the specification predicts what it does. A race is defined only if {@link
 * RaceLinearizability} accepts it, and if it leaves the same VMAs in every order of its calls. A program with the
 * setting {@code unchecked=yes} may also take most steps that are not defined.
 */
public record Step(List<Call> calls) {
    public Step(Call call) {
        this(List.of(call));
    }

    public Call first() {
        return calls.get(0);
    }

    /** The calls of the second thread; empty unless the step is a race. */
    List<Call> racingCalls() {
        return calls.subList(1, calls.size());
    }

    public boolean isRace() {
        return calls.size() > 1;
    }

    /**
     * Predicts the VMAs after this step, which do not depend on what the kernel answers. The data and tags of the
     * returned state mean nothing.
     *
     * @return null if the program may not take this step
     */
    public @Nullable Memory predictVmas(Memory before) {
        // The first call's race=N says how many calls the second thread makes.
        boolean hasAllRacingCalls = first().get(Arg.RACE) == calls.size() - 1;
        if (!hasAllRacingCalls || !RaceLimits.canRun(before, this)) {
            return null;
        }
        if (isRace() && !before.isUnchecked() && !RaceLinearizability.isLinearizable(this)) {
            return null;
        }
        Memory afterPreviousOrder = null;
        for (List<Integer> order : possibleOrders()) {
            Memory after = predictInOrder(before, order);
            if (after == null) {
                return null;
            }
            if (afterPreviousOrder != null && !before.isUnchecked() && !afterPreviousOrder.hasSameVmas(after)) {
                return null;
            }
            afterPreviousOrder = after;
        }
        return afterPreviousOrder;
    }

    /** Applies the effects of the calls in one order. Returns null if the program may not make one of the calls. */
    private @Nullable Memory predictInOrder(Memory before, List<Integer> order) {
        Memory memory = before;
        for (int index : order) {
            Call call = calls.get(index);
            boolean isDefined = memory.defines(call);
            if (!isDefined && !ExecutorLimits.allowsUndefinedCall(memory, call)) {
                return null;
            }
            // With unchecked=yes a call may be undefined. We assume that it changes nothing, unless SIGKILL ends its
            // process.
            if (isDefined || call.has(Arg.KILL)) {
                memory = applyEffect(memory, call);
            }
        }
        return memory;
    }

    /** Applies a call's effect. If the process gets SIGKILL during the call, the effect is that of an exit. */
    static Memory applyEffect(Memory memory, Call call) {
        Rule rule = call.has(Arg.KILL) ? Processes.EXIT : call.rule();
        return rule.effect().apply(memory, call);
    }

    /**
     * The orders in which the calls may take effect, as lists of their indexes. The calls of the second thread keep
     * their order, and call 0 may come anywhere among them. For three calls that gives 012, 102 and 120.
     */
    List<List<Integer>> possibleOrders() {
        List<List<Integer>> orders = new ArrayList<>();
        for (int position = 0; position < calls.size(); position++) {
            List<Integer> order = new ArrayList<>();
            for (int index = 1; index < calls.size(); index++) {
                order.add(index);
            }
            order.add(position, /* element= */ 0);
            orders.add(order);
        }
        return orders;
    }
}
