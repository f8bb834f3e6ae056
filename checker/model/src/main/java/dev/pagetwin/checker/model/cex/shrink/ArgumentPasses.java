package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrink passes that change the values of arguments. Each is a {@link ShrinkPass}: it offers edited runs to the
 * {@link BestRun}, and returns whether any run was accepted. {@link SimplicityRanking} ranks the values, from 0 for the
 * simplest.
 *
 * <p>An accepted candidate replaces the best run in the middle of a pass. So the loops ask {@link #stepHasArgument}
 * whether the step at an index still has the argument that they are changing.
 */
final class ArgumentPasses {
    /**
     * How many of an argument's simplest values are tried. Two more values are always tried: the value at half the
     * current rank, and the value at the next lower rank.
     */
    private static final int SIMPLEST_VALUES_TRIED = 16;

    private final SimplicityRanking simplicity;

    ArgumentPasses(SimplicityRanking simplicity) {
        this.simplicity = simplicity;
    }

    /** The arguments of the operation at an index; empty if out of range. */
    static List<OpKind.Arg> argumentsOfStep(BestRun best, int index) {
        return index < best.size() ? Ops.kindOf(best.ops().get(index)).args() : List.of();
    }

    /** Whether the operation at an index still has this argument; the run may have changed. */
    static boolean stepHasArgument(BestRun best, int index, OpKind.Arg arg) {
        return argumentsOfStep(best, index).contains(arg);
    }

    /** The values to try, simplest first, excluding the current value. */
    List<@Nullable Object> alternatives(BestRun best, int index, OpKind.Arg arg) {
        List<@Nullable Object> candidates = simplicity.valuesSimplestFirst(arg);
        if (!stepHasArgument(best, index, arg)) {
            return List.of();
        }
        int currentRank = simplicity.rank(arg, best.ops().get(index));
        TreeSet<Integer> ranks = new TreeSet<>();
        for (int rank = 0; rank < Math.min(candidates.size(), SIMPLEST_VALUES_TRIED); rank++) {
            ranks.add(rank);
        }
        ranks.add(currentRank / 2);
        ranks.add(Math.max(0, currentRank - 1));
        List<@Nullable Object> values = new ArrayList<>();
        for (int rank : ranks) {
            if (rank != currentRank) {
                values.add(candidates.get(rank));
            }
        }
        return values;
    }

    /** Changes one argument to a simpler value, or to any value that makes later steps redundant. */
    boolean changeSingleArguments(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (stepHasArgument(best, i, arg) && !best.isOutOfBudget()) {
                        Op changed = StepEdits.with(best.ops().get(i), arg, value);
                        accepted |= best.offer(StepEdits.with(best.ops(), i, changed));
                    }
                }
            }
        }
        return accepted;
    }

    /** Drops a race, or moves it to an earlier moment or a lower address. */
    static boolean simplifyRaces(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            if (best.ops().get(i) instanceof Raced raced) {
                int index = i;
                accepted |=
                        simplerRaces(raced).stream().anyMatch(op -> best.offer(StepEdits.with(best.ops(), index, op)));
            }
        }
        return accepted;
    }

    /** The step without its race, and then with each simpler race. */
    private static List<Op> simplerRaces(Raced raced) {
        // alone() is the step without its race. A race's number says at which trylock, read or write the race happens.
        if (!(raced.race() instanceof PteRace race)) {
            return List.of(raced.alone(), new Raced(raced.alone(), new LockRace(1)));
        }
        List<Op> simpler = new ArrayList<>(List.of(raced.alone()));
        for (int number = 1; number <= Math.min(SIMPLEST_VALUES_TRIED, race.number()); number++) {
            for (int va : List.of(0, race.va().index() / 2, race.va().index())) {
                for (boolean beforeWrite : List.of(true, race.beforeWrite())) {
                    simpler.add(new Raced(
                            raced.alone(), new PteRace(race.access(), race.mm(), Va.of(va), beforeWrite, number)));
                }
            }
        }
        return simpler;
    }

    /** Changes two arguments of one operation, such as a page fault's page and write flag. */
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
                boolean usesOnlyKnownIds = introducesNoId(firstValue, used) && introducesNoId(secondValue, used);
                if (usesOnlyKnownIds
                        && stepHasArgument(best, index, first)
                        && stepHasArgument(best, index, second)
                        && !best.isOutOfBudget()) {
                    Op op = StepEdits.with(
                            StepEdits.with(best.ops().get(index), first, firstValue), second, secondValue);
                    accepted |= best.offer(StepEdits.with(best.ops(), index, op));
                }
            }
        }
        return accepted;
    }

    private static boolean introducesNoId(@Nullable Object value, List<Id> used) {
        return !(value instanceof Id id) || used.contains(id);
    }

    /** Replaces all occurrences of an argument value together, such as a tag that is stored and later checked. */
    boolean changeValueInAllSteps(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (!SimplicityRanking.isId(arg) && stepHasArgument(best, i, arg) && !best.isOutOfBudget()) {
                        accepted |= best.offer(
                                replaced(best.ops(), arg, arg.of(best.ops().get(i)), value));
                    }
                }
            }
        }
        return accepted;
    }

    private static List<Op> replaced(List<Op> ops, OpKind.Arg sample, @Nullable Object from, @Nullable Object to) {
        return ops.stream()
                .map(op -> StepEdits.mapArguments(
                        op, (arg, old) -> sameDomain(arg, sample) && Objects.equals(old, from) ? to : old))
                .toList();
    }

    private static boolean sameDomain(OpKind.Arg a, OpKind.Arg b) {
        return a.name().equals(b.name()) && a.type() == b.type();
    }
}
