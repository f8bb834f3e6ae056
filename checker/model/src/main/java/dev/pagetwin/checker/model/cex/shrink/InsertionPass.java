package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Inserts a step, or replaces one or two steps with a new one. Even an insertion can shorten the run: it may fail
 * earlier, or later steps may be rejected and dropped.
 */
final class InsertionPass {
    /** Only the simplest length, tag or flag. */
    private static final int VALUES_FOR_INSERTION = 1;

    /** Two values cover both settings of a flag. */
    private static final int VALUES_FOR_PAIR = 2;

    private final Bounds bounds;
    private final SimplicityRanking simplicity;

    InsertionPass(Bounds bounds, SimplicityRanking simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    boolean run(BestRun best) {
        // This is slow, so it handles only short runs.
        boolean accepted = best.isShort() && tryInsertions(best, best.ops());
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            List<Op> rest = new ArrayList<>(best.ops());
            rest.remove(i);
            accepted |= tryInsertions(best, rest);
        }
        return accepted || tryReplacingPairs(best);
    }

    /** For example, one write fault can replace a read of the zero page and the write after it. */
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
            for (Op op : stepsToTry(ops, VALUES_FOR_PAIR)) {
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

    private static boolean isAllowed(Op op, Machine machine) {
        Rejection rejection = op.guard(machine);
        return rejection == null;
    }

    private boolean tryInsertions(BestRun best, List<Op> ops) {
        boolean accepted = false;
        List<Op> newSteps = stepsToTry(best.ops(), VALUES_FOR_INSERTION);
        Machine machine = Machine.boot(bounds);
        for (int position = 0; position <= ops.size() && !best.isOutOfBudget(); position++) {
            for (Op op : newSteps) {
                if (isAllowed(op, machine)) {
                    List<Op> candidate = new ArrayList<>(ops);
                    candidate.add(position, op);
                    accepted |= best.offer(candidate);
                }
            }
            if (position < ops.size()) {
                machine = ops.get(position).apply(machine).machine();
            }
        }
        return accepted;
    }

    /**
     * An id argument gets each id that {@code ops} use, and any other its {@code valuesPerArgument} simplest values.
     */
    private List<Op> stepsToTry(List<Op> ops, int valuesPerArgument) {
        List<Id> ids = StepEdits.idsUsedBy(ops);
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            for (List<@Nullable Object> arguments : argumentCombinations(kind, ids, valuesPerArgument)) {
                steps.add(kind.make(arguments));
            }
        }
        return steps;
    }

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
