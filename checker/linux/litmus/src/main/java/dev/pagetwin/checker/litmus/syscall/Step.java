package dev.pagetwin.checker.litmus.syscall;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One call, or a race: a first call, and those that a second thread makes meanwhile. A race is defined only if
 * {@link RaceLinearizability} accepts it, and if it leaves the same VMAs in every order.
 */
public record Step(List<Call> calls) {
    public Step(Call call) {
        this(List.of(call));
    }

    public Call first() {
        return calls.get(0);
    }

    List<Call> racingCalls() {
        return calls.subList(1, calls.size());
    }

    public boolean isRace() {
        return calls.size() > 1;
    }

    /** Null if the program may not take this step. The data and tags of the returned state mean nothing. */
    public @Nullable Memory predictVmas(Memory before) {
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

    private @Nullable Memory predictInOrder(Memory before, List<Integer> order) {
        Memory memory = before;
        for (int index : order) {
            Call call = calls.get(index);
            boolean isDefined = memory.defines(call);
            if (!isDefined && !ExecutorLimits.allowsUndefinedCall(memory, call)) {
                return null;
            }
            // We assume that an undefined call changes nothing, unless SIGKILL ends its process.
            if (isDefined || call.has(Arg.KILL)) {
                memory = applyEffect(memory, call);
            }
        }
        return memory;
    }

    static Memory applyEffect(Memory memory, Call call) {
        Rule rule = call.has(Arg.KILL) ? Processes.EXIT : call.rule();
        return rule.effect().apply(memory, call);
    }

    /** Call 0 may come anywhere among the second thread's calls: 012, 102 and 120 for three. */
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
