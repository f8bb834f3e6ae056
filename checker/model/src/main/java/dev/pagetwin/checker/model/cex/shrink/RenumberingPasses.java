package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Renumbers ids. That can lose the failure: only process A exists at boot, and ranges must stay contiguous. To merge p3
 * into p0 is to write p0 wherever the run has p3.
 */
final class RenumberingPasses {
    private RenumberingPasses() {}

    /** Frames p7, p2, p7 become p0, p1, p0. Tries all types of id together, and then each alone. */
    static boolean renumberByFirstUse(BestRun best) {
        List<Class<? extends Id>> types =
                List.of(MmId.class, Va.class, Pfn.class, SlotId.class, Offset.class, SwapDeviceId.class);
        boolean accepted = best.offer(numberedByFirstUse(best.ops(), Set.copyOf(types)));
        for (Class<? extends Id> type : types) {
            accepted |= best.offer(numberedByFirstUse(best.ops(), Set.of(type)));
        }
        return accepted;
    }

    private static List<Op> numberedByFirstUse(List<Op> ops, Set<Class<? extends Id>> types) {
        Map<Id, Id> newIds = new HashMap<>();
        Map<Class<?>, Integer> nextIndexByType = new HashMap<>();
        for (Id id : StepEdits.idsUsedBy(ops)) {
            if (types.contains(id.getClass())) {
                int index = nextIndexByType.getOrDefault(id.getClass(), 0);
                nextIndexByType.put(id.getClass(), index + 1);
                newIds.put(id, withIndex(id, index));
            }
        }
        return ops.stream()
                .map(op -> StepEdits.mapArguments(op, (_, old) -> newValue(newIds, old)))
                .toList();
    }

    private static @Nullable Object newValue(Map<Id, Id> newIds, @Nullable Object old) {
        return old instanceof Id id ? newIds.getOrDefault(id, id) : old;
    }

    static Id withIndex(Id id, int index) {
        return switch (id) {
            case MmId _ -> MmId.of(index);
            case Va _ -> Va.of(index);
            case SwapDeviceId _ -> SwapDeviceId.of(index);
            case Offset _ -> Offset.of(index);
            case Pfn _ -> Pfn.of(index);
            default -> SlotId.of(index);
        };
    }

    static boolean mergeOrExchangeIds(BestRun best) {
        boolean accepted = false;
        for (Id from : StepEdits.idsUsedBy(best.ops())) {
            if (best.isOutOfBudget()) {
                break;
            }
            for (Id to : lowerIds(from, StepEdits.idsUsedBy(best.ops()))) {
                if (!best.isOutOfBudget()) {
                    accepted |= best.offer(StepEdits.withIdReplaced(best.ops(), from, to));
                    accepted |= best.offer(StepEdits.withIdsExchanged(best.ops(), from, to));
                }
            }
        }
        return accepted;
    }

    /** Within a range of steps: it may not matter which process runs a step. */
    static boolean mergeOrExchangeIdsInRanges(BestRun best) {
        boolean accepted = false;
        for (int start = 0; start < best.size() && best.isShort(); start++) {
            for (int end = start + 1; end <= best.size(); end++) {
                accepted |= mergeOrExchangeIdsInRange(best, start, end);
            }
        }
        return accepted;
    }

    private static boolean mergeOrExchangeIdsInRange(BestRun best, int start, int end) {
        boolean accepted = false;
        for (Id from : StepEdits.idsUsedBy(best.ops())) {
            for (Id to : lowerIds(from, StepEdits.idsUsedBy(best.ops()))) {
                UnaryOperator<List<Op>> merge = ops -> StepEdits.withIdReplaced(ops, from, to);
                UnaryOperator<List<Op>> exchange = ops -> StepEdits.withIdsExchanged(ops, from, to);
                accepted |= offerWithRangeChanged(best, start, end, merge);
                accepted |= offerWithRangeChanged(best, start, end, exchange);
            }
        }
        return accepted;
    }

    private static boolean offerWithRangeChanged(BestRun best, int start, int end, UnaryOperator<List<Op>> change) {
        if (end > best.size() || best.isOutOfBudget()) {
            return false;
        }
        List<Op> ops = new ArrayList<>(best.ops().subList(0, start));
        ops.addAll(change.apply(best.ops().subList(start, end)));
        ops.addAll(best.ops().subList(end, best.size()));
        return best.offer(ops);
    }

    /** The lower ids in use, and the first unused one. Other unused ids usually give equivalent runs. */
    private static List<Id> lowerIds(Id id, List<Id> used) {
        List<Id> lower = new ArrayList<>();
        boolean hasAddedUnusedId = false;
        for (int index = 0; index < id.index(); index++) {
            Id other = withIndex(id, index);
            if (used.contains(other)) {
                lower.add(other);
            } else if (!hasAddedUnusedId) {
                lower.add(other);
                hasAddedUnusedId = true;
            }
        }
        return lower;
    }
}
