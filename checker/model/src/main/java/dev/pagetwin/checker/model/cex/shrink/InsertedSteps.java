package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrink pass that inserts an operation, or substitutes it for one or two others. A different route to the failure may
 * make other steps redundant. Tries only operations whose preconditions hold.
 */
final class InsertedSteps {
    private static final int SIMPLEST = 1;

    /** Covers both values of a boolean. */
    private static final int BOTH = 2;

    private final Bounds bounds;
    private final Simplicity simplicity;

    InsertedSteps(Bounds bounds, Simplicity simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    boolean run(ShortestRun best) {
        boolean taken = best.isShort() && around(best, best.ops());
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            List<Op> rest = new ArrayList<>(best.ops());
            rest.remove(i);
            taken |= around(best, rest);
        }
        return taken || pairs(best);
    }

    /** Replaces two adjacent operations with one, such as a write fault that skips the zero page. */
    private boolean pairs(ShortestRun best) {
        boolean taken = false;
        for (int i = 0; i + 1 < best.size() && best.isShort(); i++) {
            List<Op> ops = best.ops();
            List<Op> before = ops.subList(0, i);
            List<Op> after = ops.subList(i + 2, ops.size());
            Machine machine = Machine.boot(bounds);
            for (Op op : before) {
                machine = op.apply(machine).machine();
            }
            for (Op op : pool(ops, BOTH)) {
                if (op.guard(machine) == null) {
                    List<Op> candidate = new ArrayList<>(before);
                    candidate.add(op);
                    candidate.addAll(after);
                    taken |= best.offer(candidate);
                }
            }
        }
        return taken;
    }

    /** Tries each candidate operation at each position. */
    private boolean around(ShortestRun best, List<Op> rest) {
        boolean taken = false;
        List<Op> pool = pool(best.ops(), SIMPLEST);
        Machine machine = Machine.boot(bounds);
        for (int place = 0; place <= rest.size() && !best.exhausted(); place++) {
            for (Op op : pool) {
                if (op.guard(machine) == null) {
                    List<Op> candidate = new ArrayList<>(rest);
                    candidate.add(place, op);
                    taken |= best.offer(candidate);
                }
            }
            if (place < rest.size()) {
                machine = rest.get(place).apply(machine).machine();
            }
        }
        return taken;
    }

    /** All operations on the ids in use, with the {@code simplest} simplest values of each other argument. */
    private List<Op> pool(List<Op> ops, int simplest) {
        List<Id> ids = Edit.ids(ops);
        List<Op> pool = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            List<List<@Nullable Object>> rows = List.of(List.of());
            for (OpKind.Arg arg : kind.args()) {
                List<List<@Nullable Object>> longer = new ArrayList<>();
                for (List<@Nullable Object> row : rows) {
                    for (@Nullable Object value : values(arg, ids, simplest)) {
                        List<@Nullable Object> next = new ArrayList<>(row);
                        next.add(value);
                        longer.add(next);
                    }
                }
                rows = longer;
            }
            rows.forEach(row -> pool.add(kind.make(row)));
        }
        return pool;
    }

    private List<? extends @Nullable Object> values(OpKind.Arg arg, List<Id> ids, int simplest) {
        if (!Simplicity.isId(arg)) {
            return simplicity.values(arg).stream().limit(simplest).toList();
        }
        return ids.stream().filter(arg.type()::isInstance).toList();
    }
}
