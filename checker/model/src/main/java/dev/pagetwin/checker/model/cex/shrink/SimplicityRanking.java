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
 * Defines which argument values and which steps count as simpler, for shrinking. The <em>rank</em> of a value is its
 * position among the argument's values, and rank 0 is the simplest. An <em>id</em> is a value that names an object,
 * such as a process or a page frame.
 */
final class SimplicityRanking {
    /** For these arguments the last value is the simplest, since examples read best on tagged, writable memory. */
    private static final Set<String> RANKED_IN_REVERSE = Set.of("mte", "prot");

    /**
     * The first steps of calls that take several steps. They sort after all other operations, so that no other step of
     * the process is sorted between such a first step and the rest of its call.
     */
    private static final Set<Class<? extends Op>> MULTI_STEP_CALLS =
            Set.of(Munmap.class, Mprotect.class, Madvise.class, Fork.class, Exit.class, Swapoff.class);

    private final Bounds bounds;
    private final Map<OpKind.Arg, List<@Nullable Object>> valuesByArgument = new HashMap<>();

    SimplicityRanking(Bounds bounds) {
        this.bounds = bounds;
    }

    /** All values that the argument can have on this machine, simplest first. */
    List<@Nullable Object> valuesSimplestFirst(OpKind.Arg arg) {
        return valuesByArgument.computeIfAbsent(arg, key -> {
            List<@Nullable Object> values = new ArrayList<>(key.domain(bounds));
            // The argument "tagalloc" says which of a step's allocations for saved tags fail.
            if (key.name().equals("tagalloc")) {
                addFailNth(values);
            }
            if (RANKED_IN_REVERSE.contains(key.name())) {
                Collections.reverse(values);
            }
            return values;
        });
    }

    /** Adds the values that make the nth allocation fail, alone or with all later allocations. A lower n is simpler. */
    private static void addFailNth(List<@Nullable Object> values) {
        // The list already has failsFrom(1), which makes every allocation fail.
        values.add(Op.Alloc.failsAt(1));
        for (int nth = 2; nth <= Op.Alloc.MAX_NTH; nth++) {
            values.add(Op.Alloc.failsFrom(nth));
            values.add(Op.Alloc.failsAt(nth));
        }
    }

    /** The rank of an operation's argument. */
    int rank(OpKind.Arg arg, Op op) {
        Object value = arg.of(op);
        List<@Nullable Object> valuesByRank = valuesSimplestFirst(arg);
        // A shortcut: the rank of an id is its index.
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

    /** Whether the argument's values are ids. Their ranks only order the steps, and do not make a run more complex. */
    static boolean isId(OpKind.Arg arg) {
        return Id.class.isAssignableFrom(arg.type());
    }

    /** Groups the steps of a run into the calls that they belong to, and measures how much those calls overlap. */
    StepGroups groupIntoCalls(List<Op> ops) {
        return StepGroups.groupByCall(bounds, ops);
    }

    /**
     * The key by which independent steps are sorted: the process, the kind of operation, and the rank of each argument.
     * A step without a process sorts last, so that the programs act before the kernel's background work.
     */
    List<Integer> sortKey(Op op) {
        OpKind kind = Ops.kindOf(op);
        List<Integer> key = new ArrayList<>();
        // The first element is the process. The loop below sets it, if the operation has one.
        key.add(Integer.MAX_VALUE);
        int penalty = MULTI_STEP_CALLS.contains(kind.type()) ? Ops.KINDS.size() : 0;
        key.add(Ops.KINDS.indexOf(kind) + penalty);
        for (OpKind.Arg arg : kind.args()) {
            int rank = rank(arg, op);
            key.add(rank);
            if (arg.name().equals("mm")) {
                key.set(0, rank);
            }
        }
        return key;
    }
}
