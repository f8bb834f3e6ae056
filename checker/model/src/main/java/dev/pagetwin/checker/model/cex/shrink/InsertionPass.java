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
 * Shrinks a failing run by inserting a new step, or by replacing one or two steps with a new step. The new step is
 * tried only where the specification allows it. Even an insertion can shorten the run: the run may then fail earlier,
 * or the specification may reject some later steps, which are then dropped.
 *
 * <p>Each edited run is offered to {@link BestRun}, which accepts it if it is simpler and has the same failure. The
 * methods return whether any run was accepted.
 */
final class InsertionPass {
    /** How many values are tried for a length, a tag or a flag of an inserted step: only the simplest. */
    private static final int VALUES_FOR_INSERTION = 1;

    /** The same for a step that replaces two others. Two values cover both settings of a flag. */
    private static final int VALUES_FOR_PAIR = 2;

    private final Bounds bounds;
    private final SimplicityRanking simplicity;

    InsertionPass(Bounds bounds, SimplicityRanking simplicity) {
        this.bounds = bounds;
        this.simplicity = simplicity;
    }

    boolean run(BestRun best) {
        // This is slow, so it handles only short runs. First only insert a step. Then remove each step in turn, and
        // insert a step anywhere in the rest.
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

    /** Whether the specification allows a step in this state. */
    private static boolean isAllowed(Op op, Machine machine) {
        Rejection rejection = op.guard(machine);
        return rejection == null;
    }

    /** Tries each new step at each position of {@code ops}. */
    private boolean tryInsertions(BestRun best, List<Op> ops) {
        boolean accepted = false;
        List<Op> newSteps = stepsToTry(best.ops(), VALUES_FOR_INSERTION);
        // The specification's state just before the position.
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
     * Lists the steps to try. An argument that names an object, such as a process or a frame, gets each such object
     * that {@code ops} use. Any other argument gets its {@code valuesPerArgument} simplest values.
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
