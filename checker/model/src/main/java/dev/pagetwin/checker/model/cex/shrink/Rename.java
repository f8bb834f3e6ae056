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
 * Shrink passes that rename ids. A renaming can hide the failure (the first mm is special, and ranges must stay
 * contiguous), so each is tested like any other edit.
 */
final class Rename {
    private Rename() {}

    /** Renumbers ids by first use: all types together, then each separately. */
    static boolean byFirstUse(ShortestRun best) {
        List<Class<? extends Id>> types =
                List.of(MmId.class, Va.class, Pfn.class, SlotId.class, Offset.class, SwapDeviceId.class);
        boolean taken = best.offer(renamed(best.ops(), Set.copyOf(types)));
        for (Class<? extends Id> type : types) {
            taken |= best.offer(renamed(best.ops(), Set.of(type)));
        }
        return taken;
    }

    private static List<Op> renamed(List<Op> ops, Set<Class<? extends Id>> types) {
        Map<Id, Id> names = new HashMap<>();
        Map<Class<?>, Integer> used = new HashMap<>();
        for (Id id : Edit.ids(ops)) {
            if (types.contains(id.getClass())) {
                int index = used.getOrDefault(id.getClass(), 0);
                used.put(id.getClass(), index + 1);
                names.put(id, withIndex(id, index));
            }
        }
        return ops.stream()
                .map(op -> Edit.map(op, (arg, old) -> name(names, old)))
                .toList();
    }

    private static @Nullable Object name(Map<Id, Id> names, @Nullable Object old) {
        return old instanceof Id id ? names.getOrDefault(id, id) : old;
    }

    /** The id of the same type with this number. */
    static Id withIndex(Id id, int index) {
        if (id instanceof MmId) {
            return MmId.of(index);
        }
        if (id instanceof Va) {
            return Va.of(index);
        }
        if (id instanceof SwapDeviceId) {
            return SwapDeviceId.of(index);
        }
        if (id instanceof Offset) {
            return Offset.of(index);
        }
        return id instanceof Pfn ? Pfn.of(index) : SlotId.of(index);
    }

    /** Merges or exchanges two ids throughout the trace. */
    static boolean pairs(ShortestRun best) {
        boolean taken = false;
        for (Id from : Edit.ids(best.ops())) {
            if (best.exhausted()) {
                break;
            }
            for (Id to : lower(from, Edit.ids(best.ops()))) {
                if (!best.exhausted()) {
                    taken |= best.offer(Edit.merged(best.ops(), from, to));
                    taken |= best.offer(Edit.swapped(best.ops(), from, to));
                }
            }
        }
        return taken;
    }

    /** Merges or exchanges two ids within a range: it may not matter which process runs a step. */
    static boolean inRanges(ShortestRun best) {
        boolean taken = false;
        for (int start = 0; start < best.size() && best.isShort(); start++) {
            for (int end = start + 1; end <= best.size(); end++) {
                for (Id from : Edit.ids(best.ops())) {
                    for (Id to : lower(from, Edit.ids(best.ops()))) {
                        taken |= inRange(best, start, end, ops -> Edit.merged(ops, from, to));
                        taken |= inRange(best, start, end, ops -> Edit.swapped(ops, from, to));
                    }
                }
            }
        }
        return taken;
    }

    private static boolean inRange(ShortestRun best, int start, int end, UnaryOperator<List<Op>> change) {
        if (end > best.size() || best.exhausted()) {
            return false;
        }
        List<Op> ops = new ArrayList<>(best.ops().subList(0, start));
        ops.addAll(change.apply(best.ops().subList(start, end)));
        ops.addAll(best.ops().subList(end, best.size()));
        return best.offer(ops);
    }

    /** The lower ids of the same type: those in use, plus one representative unused id. */
    private static List<Id> lower(Id id, List<Id> used) {
        List<Id> lower = new ArrayList<>();
        boolean spare = true;
        for (int index = 0; index < id.index(); index++) {
            Id other = withIndex(id, index);
            boolean known = used.contains(other);
            if (known || spare) {
                lower.add(other);
            }
            spare &= known;
        }
        return lower;
    }
}
