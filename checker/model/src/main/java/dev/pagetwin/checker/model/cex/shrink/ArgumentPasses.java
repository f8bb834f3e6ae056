package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks by changing arguments. A run accepted in the middle of a loop may have other steps, so a pass asks
 * {@link #canChange} before each edit.
 */
final class ArgumentPasses {
    private static final int SIMPLEST_VALUES_TRIED = 16;

    private final SimplicityRanking simplicity;

    ArgumentPasses(SimplicityRanking simplicity) {
        this.simplicity = simplicity;
    }

    boolean changeSingleArguments(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (canChange(best, i, arg)) {
                        Op changed = StepEdits.with(best.step(i), arg, value);
                        accepted |= best.offerWithStepReplaced(i, changed);
                    }
                }
            }
        }
        return accepted;
    }

    /** Slow, so only for short runs. */
    boolean changeArgumentPairs(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            List<OpKind.Arg> args = argumentsOfStep(best, i);
            for (int first = 0; first < args.size(); first++) {
                for (int second = first + 1; second < args.size(); second++) {
                    accepted |= changeArgumentPair(best, i, args.get(first), args.get(second));
                }
            }
        }
        return accepted;
    }

    private boolean changeArgumentPair(BestRun best, int index, OpKind.Arg first, OpKind.Arg second) {
        boolean accepted = false;
        List<Id> used = StepEdits.idsUsedBy(best.ops());
        for (@Nullable Object firstValue : alternatives(best, index, first)) {
            for (@Nullable Object secondValue : alternatives(best, index, second)) {
                boolean introducesId = isNewId(firstValue, used) || isNewId(secondValue, used);
                if (!introducesId && canChange(best, index, first) && canChange(best, index, second)) {
                    Op firstChanged = StepEdits.with(best.step(index), first, firstValue);
                    Op pairChanged = StepEdits.with(firstChanged, second, secondValue);
                    accepted |= best.offerWithStepReplaced(index, pairChanged);
                }
            }
        }
        return accepted;
    }

    private static boolean isNewId(@Nullable Object value, List<Id> used) {
        return value instanceof Id id && !used.contains(id);
    }

    /** For example, {@code tag=5} becomes {@code tag=1} in all steps. Ids are left to {@link RenumberingPasses}. */
    boolean changeValueInAllSteps(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                if (!SimplicityRanking.isId(arg)) {
                    accepted |= changeThisValueInAllSteps(best, i, arg);
                }
            }
        }
        return accepted;
    }

    private boolean changeThisValueInAllSteps(BestRun best, int index, OpKind.Arg arg) {
        boolean accepted = false;
        for (@Nullable Object value : alternatives(best, index, arg)) {
            if (canChange(best, index, arg)) {
                Object current = arg.of(best.step(index));
                accepted |= best.offer(withValueReplaced(best.ops(), arg, current, value));
            }
        }
        return accepted;
    }

    private static List<Op> withValueReplaced(
            List<Op> ops, OpKind.Arg target, @Nullable Object from, @Nullable Object to) {
        List<Op> changed = new ArrayList<>();
        for (Op op : ops) {
            changed.add(StepEdits.mapArguments(op, (arg, old) -> {
                boolean matches = hasSameNameAndType(arg, target) && Objects.equals(old, from);
                return matches ? to : old;
            }));
        }
        return List.copyOf(changed);
    }

    private static boolean hasSameNameAndType(OpKind.Arg a, OpKind.Arg b) {
        return a.name().equals(b.name()) && a.type() == b.type();
    }

    /**
     * For a value of rank 100: the ranks 0 to 15, 50 and 99. Ranks above the current one are tried too, since a less
     * simple value may make other steps needless.
     */
    List<@Nullable Object> alternatives(BestRun best, int index, OpKind.Arg arg) {
        List<@Nullable Object> valuesByRank = simplicity.valuesSimplestFirst(arg);
        if (!stepHasArgument(best, index, arg)) {
            return List.of();
        }
        int currentRank = simplicity.rank(arg, best.step(index));
        TreeSet<Integer> ranks = new TreeSet<>();
        for (int rank = 0; rank < Math.min(valuesByRank.size(), SIMPLEST_VALUES_TRIED); rank++) {
            ranks.add(rank);
        }
        ranks.add(currentRank / 2);
        ranks.add(Math.max(0, currentRank - 1));
        List<@Nullable Object> values = new ArrayList<>();
        for (int rank : ranks) {
            if (rank != currentRank) {
                values.add(valuesByRank.get(rank));
            }
        }
        return values;
    }

    private static boolean canChange(BestRun best, int index, OpKind.Arg arg) {
        return stepHasArgument(best, index, arg) && !best.isOutOfBudget();
    }

    static boolean stepHasArgument(BestRun best, int index, OpKind.Arg arg) {
        return argumentsOfStep(best, index).contains(arg);
    }

    static List<OpKind.Arg> argumentsOfStep(BestRun best, int index) {
        return index < best.size() ? Ops.kindOf(best.step(index)).args() : List.of();
    }
}
