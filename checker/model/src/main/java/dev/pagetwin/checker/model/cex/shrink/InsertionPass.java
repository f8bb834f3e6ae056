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
 * A {@link ShrinkPass} that inserts a new step, or replaces one or two steps with a new step. That opens a
 * different route to the failure, on which other steps may be redundant. Only steps that the specification accepts at
 * that point are tried.
 */
final class InsertionPass {
    /** An inserted step gets only the simplest value of each argument that is not an id. */
    private static final int ONE_VALUE = 1;

    /** A step that replaces a pair gets the two simplest values, which covers both values of a boolean. */
    private static final int TWO_VALUES = 2;

    private final Bounds bounds;
    private final SimplicityRanking simplicity;

    InsertionPass(Bounds bounds, SimplicityRanking simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    boolean run(BestRun best) {
        // This pass is slow, so it handles only short runs. First insert a step, and then replace each step.
        boolean accepted = best.isShort() && tryInsertions(best, best.ops());
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            List<Op> rest = new ArrayList<>(best.ops());
            rest.remove(i);
            accepted |= tryInsertions(best, rest);
        }
        return accepted || tryReplacingPairs(best);
    }

    /**
     * Replaces two adjacent steps with a single step. For example, one write fault can replace a read of the zero page
     * and the write after it.
     */
    private boolean tryReplacingPairs(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i + 1 < best.size() && best.isShort(); i++) {
            List<Op> ops = best.ops();
            List<Op> before = ops.subList(0, i);
            List<Op> after = ops.subList(i + 2, ops.size());
            Machine machine = Machine.boot(bounds);
            for (Op op : before) {
                machine = op.apply(machine).machine();
            }
            for (Op op : candidateSteps(ops, TWO_VALUES)) {
                if (isAllowed(op, machine)) {
                    List<Op> candidate = new ArrayList<>(before);
                    candidate.add(op);
                    candidate.addAll(after);
                    accepted |= best.offer(candidate);
                }
            }
        }
        return accepted;
    }

    /** Whether the specification accepts a step in this state. */
    private static boolean isAllowed(Op op, Machine machine) {
        return op.guard(machine) == null;
    }

    /** Tries each candidate operation at each position. */
    private boolean tryInsertions(BestRun best, List<Op> rest) {
        boolean accepted = false;
        List<Op> candidates = candidateSteps(best.ops(), ONE_VALUE);
        Machine machine = Machine.boot(bounds);
        for (int place = 0; place <= rest.size() && !best.isOutOfBudget(); place++) {
            for (Op op : candidates) {
                if (isAllowed(op, machine)) {
                    List<Op> candidate = new ArrayList<>(rest);
                    candidate.add(place, op);
                    accepted |= best.offer(candidate);
                }
            }
            if (place < rest.size()) {
                machine = rest.get(place).apply(machine).machine();
            }
        }
        return accepted;
    }

    /**
     * Lists the steps to try. An id argument, such as a process or a frame, gets each id that {@code ops} use. Any
     * other argument gets its {@code valuesPerArgument} simplest values.
     */
    private List<Op> candidateSteps(List<Op> ops, int valuesPerArgument) {
        List<Id> ids = StepEdits.idsUsedBy(ops);
        List<Op> candidates = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            for (List<@Nullable Object> arguments : argumentCombinations(kind, ids, valuesPerArgument)) {
                candidates.add(kind.make(arguments));
            }
        }
        return candidates;
    }

    /** The Cartesian product of the values of an operation's arguments. Each inner list has one value per argument. */
    private List<List<@Nullable Object>> argumentCombinations(OpKind kind, List<Id> ids, int valuesPerArgument) {
        List<List<@Nullable Object>> combinations = List.of(List.of());
        for (OpKind.Arg arg : kind.args()) {
            List<List<@Nullable Object>> extendedCombinations = new ArrayList<>();
            for (List<@Nullable Object> combination : combinations) {
                for (@Nullable Object value : values(arg, ids, valuesPerArgument)) {
                    List<@Nullable Object> extended = new ArrayList<>(combination);
                    extended.add(value);
                    extendedCombinations.add(extended);
                }
            }
            combinations = extendedCombinations;
        }
        return combinations;
    }

    private List<? extends @Nullable Object> values(OpKind.Arg arg, List<Id> ids, int valuesPerArgument) {
        if (!SimplicityRanking.isId(arg)) {
            return simplicity.valuesSimplestFirst(arg).stream()
                    .limit(valuesPerArgument)
                    .toList();
        }
        return ids.stream().filter(arg.type()::isInstance).toList();
    }
}
