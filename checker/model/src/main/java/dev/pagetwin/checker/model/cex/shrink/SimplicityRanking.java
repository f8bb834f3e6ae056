package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Madvise;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Says which values and which order of steps count as simple. A value of rank 0 is the simplest. */
final class SimplicityRanking {
    /** Examples read best on tagged, writable memory: {@code mte=yes} and {@code prot=rw}. */
    private static final Set<String> LAST_VALUE_IS_SIMPLEST = Set.of("mte", "prot");

    private static final String FAILING_ALLOCATIONS = "tagalloc";

    private static final String PROCESS = "mm";

    /** Operations that begin a call of several steps. */
    private static final Set<Class<? extends Op>> CALL_BEGINNINGS =
            Set.of(Munmap.class, Mprotect.class, Madvise.class, Fork.class, Exit.class, Swapoff.class);

    private final Bounds bounds;
    private final Map<OpKind.Arg, List<@Nullable Object>> valuesByArgument = new HashMap<>();

    SimplicityRanking(Bounds bounds) {
        this.bounds = bounds;
    }

    List<@Nullable Object> valuesSimplestFirst(OpKind.Arg arg) {
        return valuesByArgument.computeIfAbsent(arg, this::listValues);
    }

    private List<@Nullable Object> listValues(OpKind.Arg arg) {
        List<@Nullable Object> values = new ArrayList<>(arg.domain(bounds));
        if (arg.name().equals(FAILING_ALLOCATIONS)) {
            addFailuresOfNthAllocation(values);
        }
        if (LAST_VALUE_IS_SIMPLEST.contains(arg.name())) {
            Collections.reverse(values);
        }
        return values;
    }

    /** The specification lists only "none fails" and "all fail", but a run may also fail at or from the nth. */
    private static void addFailuresOfNthAllocation(List<@Nullable Object> values) {
        values.add(Op.Alloc.failsAt(1));
        for (int nth = 2; nth <= Op.Alloc.MAX_NTH; nth++) {
            values.add(Op.Alloc.failsFrom(nth));
            values.add(Op.Alloc.failsAt(nth));
        }
    }

    int rank(OpKind.Arg arg, Op op) {
        Object value = arg.of(op);
        List<@Nullable Object> valuesByRank = valuesSimplestFirst(arg);
        // A shortcut for numbered objects: frame 7 has rank 7.
        if (value instanceof Id id && id.index() < valuesByRank.size()) {
            return id.index();
        }
        for (int rank = 0; rank < valuesByRank.size(); rank++) {
            if (Objects.equals(valuesByRank.get(rank), value)) {
                return rank;
            }
        }
        throw new IllegalArgumentException(op + " is not within the bounds");
    }

    static boolean isId(OpKind.Arg arg) {
        return Id.class.isAssignableFrom(arg.type());
    }

    StepGroups groupIntoCalls(List<Op> ops) {
        return StepGroups.groupByCall(bounds, ops);
    }

    List<Integer> sortKey(Op op) {
        OpKind kind = Ops.kindOf(op);
        List<Integer> key = new ArrayList<>();
        key.add(positionOfProcess(op, kind));
        key.add(positionOfKind(kind));
        for (OpKind.Arg arg : kind.args()) {
            key.add(rank(arg, op));
        }
        return key;
    }

    /** A step without a process sorts last, so that the programs act before the kernel's background work. */
    private int positionOfProcess(Op op, OpKind kind) {
        for (OpKind.Arg arg : kind.args()) {
            if (arg.name().equals(PROCESS)) {
                return rank(arg, op);
            }
        }
        return Integer.MAX_VALUE;
    }

    /** A call's beginning sorts last: "store, munmap, zap", since "munmap, store, zap" splits the call. */
    private static int positionOfKind(OpKind kind) {
        int position = Ops.KINDS.indexOf(kind);
        return CALL_BEGINNINGS.contains(kind.type()) ? Ops.KINDS.size() + position : position;
    }
}
