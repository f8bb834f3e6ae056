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

/**
 * Tells the shrinker what counts as simple: which values of an argument, which order of steps, and how the steps form
 * system calls, which should not overlap.
 *
 * <p>The <em>rank</em> of a value is its position among the argument's values, and rank 0 is the simplest. For example,
 * {@code tag=0} has rank 0, and {@code tag=3} has rank 3.
 */
final class SimplicityRanking {
    /**
     * Examples read best on tagged, writable memory. So {@code mte=yes} and {@code prot=rw} count as simplest, although
     * they come last among the values of their arguments.
     */
    private static final Set<String> LAST_VALUE_IS_SIMPLEST = Set.of("mte", "prot");

    /** The argument that makes allocations fail while a step saves tags. */
    private static final String FAILING_ALLOCATIONS = "tagalloc";

    /** The argument that names the process of a step. */
    private static final String PROCESS = "mm";

    /** Operations that begin a call of several steps. For example, munmap is followed by a step for each PTE. */
    private static final Set<Class<? extends Op>> CALL_BEGINNINGS =
            Set.of(Munmap.class, Mprotect.class, Madvise.class, Fork.class, Exit.class, Swapoff.class);

    private final Bounds bounds;
    private final Map<OpKind.Arg, List<@Nullable Object>> valuesByArgument = new HashMap<>();

    SimplicityRanking(Bounds bounds) {
        this.bounds = bounds;
    }

    /** All values that the argument can have on this machine, simplest first. */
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

    /**
     * The specification lists only two values: no allocation fails, and {@code failsFrom(1)}, where all of them fail. A
     * run may also let only the nth allocation fail, or all from the nth on. This adds those values.
     */
    private static void addFailuresOfNthAllocation(List<@Nullable Object> values) {
        values.add(Op.Alloc.failsAt(1));
        for (int nth = 2; nth <= Op.Alloc.MAX_NTH; nth++) {
            values.add(Op.Alloc.failsFrom(nth));
            values.add(Op.Alloc.failsAt(nth));
        }
    }

    /** The rank of the value that a step has for this argument. */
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

    /** Whether the argument names a numbered object, such as a process or a page frame. */
    static boolean isId(OpKind.Arg arg) {
        return Id.class.isAssignableFrom(arg.type());
    }

    /** Groups the steps of a run into the calls that they belong to, and measures how much those calls overlap. */
    StepGroups groupIntoCalls(List<Op> ops) {
        return StepGroups.groupByCall(bounds, ops);
    }

    /**
     * The key by which independent steps are sorted: first by process, then by the kind of operation, and then by the
     * rank of each argument.
     */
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

    /**
     * The beginning of a call sorts after all other kinds of operation. Take a store that is independent of a munmap
     * of the same process. The order should be "store, munmap, zap", and not "munmap, store, zap", which splits the
     * call.
     */
    private static int positionOfKind(OpKind kind) {
        int position = Ops.KINDS.indexOf(kind);
        return CALL_BEGINNINGS.contains(kind.type()) ? Ops.KINDS.size() + position : position;
    }
}
