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
 * Shrinks a failing run by changing the arguments of its steps. Each <em>pass</em> ({@link ShrinkPass}) offers edited
 * runs to {@link BestRun}, which accepts a run if it is simpler and has the same failure. A pass returns whether any
 * run was accepted.
 *
 * <p>{@link SimplicityRanking} gives each value of an argument a <em>rank</em>, from 0 for the simplest. An <em>id</em>
 * is a value that names an object, such as a process or a page frame.
 *
 * <p>An accepted run replaces the best run in the middle of a pass. So the loops ask {@link #stepHasArgument} whether
 * the step at an index still has the argument that they are changing.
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

    /** The arguments of the step at an index; empty if out of range. */
    static List<OpKind.Arg> argumentsOfStep(BestRun best, int index) {
        return index < best.size() ? Ops.kindOf(best.ops().get(index)).args() : List.of();
    }

    /** Whether the step at an index still has this argument; the run may have changed. */
    static boolean stepHasArgument(BestRun best, int index, OpKind.Arg arg) {
        return argumentsOfStep(best, index).contains(arg);
    }

    /** The values to try, simplest first, excluding the current value. */
    List<@Nullable Object> alternatives(BestRun best, int index, OpKind.Arg arg) {
        List<@Nullable Object> valuesByRank = simplicity.valuesSimplestFirst(arg);
        if (!stepHasArgument(best, index, arg)) {
            return List.of();
        }
        int currentRank = simplicity.rank(arg, best.ops().get(index));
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

    /**
     * Simplifies each <em>race</em>, an action of another CPU in the middle of a step. Drops the race, or moves it to
     * an earlier moment or a lower address.
     */
    static boolean simplifyRaces(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            if (best.ops().get(i) instanceof Raced raced) {
                for (Op simpler : simplerRaces(raced)) {
                    if (best.offer(StepEdits.with(best.ops(), i, simpler))) {
                        accepted = true;
                        break;
                    }
                }
            }
        }
        return accepted;
    }

    /** The step without its race, and then with each simpler race. */
    private static List<Op> simplerRaces(Raced raced) {
        Op withoutRace = raced.alone();
        if (!(raced.race() instanceof PteRace race)) {
            // The other CPU holds a lock. In the simplest such race, the step's first trylock fails.
            return List.of(withoutRace, new Raced(withoutRace, new LockRace(/* number= */ 1)));
        }
        // The other CPU accesses a PTE, just before the step's nth write or read of it. The race's number is that n.
        List<Op> simpler = new ArrayList<>(List.of(withoutRace));
        for (int number = 1; number <= Math.min(SIMPLEST_VALUES_TRIED, race.number()); number++) {
            for (int va : List.of(0, race.va().index() / 2, race.va().index())) {
                // A race before a write counts as simpler than a race before a read.
                for (boolean beforeWrite : List.of(true, race.beforeWrite())) {
                    simpler.add(new Raced(
                            withoutRace, new PteRace(race.access(), race.mm(), Va.of(va), beforeWrite, number)));
                }
            }
        }
        return simpler;
    }

    /** Changes two arguments of one step, such as a page fault's page and write flag. Slow, so only for short runs. */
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
                if (!introducesId
                        && stepHasArgument(best, index, first)
                        && stepHasArgument(best, index, second)
                        && !best.isOutOfBudget()) {
                    Op firstChanged = StepEdits.with(best.ops().get(index), first, firstValue);
                    Op pairChanged = StepEdits.with(firstChanged, second, secondValue);
                    accepted |= best.offer(StepEdits.with(best.ops(), index, pairChanged));
                }
            }
        }
        return accepted;
    }

    private static boolean isNewId(@Nullable Object value, List<Id> used) {
        return value instanceof Id id && !used.contains(id);
    }

    /**
     * Replaces all occurrences of an argument value together, such as a tag that is stored and later checked. Ids are
     * left to {@link RenumberingPasses}.
     */
    boolean changeValueInAllSteps(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (!SimplicityRanking.isId(arg) && stepHasArgument(best, i, arg) && !best.isOutOfBudget()) {
                        Object current = arg.of(best.ops().get(i));
                        accepted |= best.offer(replaced(best.ops(), arg, current, value));
                    }
                }
            }
        }
        return accepted;
    }

    /** Replaces {@code from} with {@code to} in every argument that has the name and type of {@code target}. */
    private static List<Op> replaced(List<Op> ops, OpKind.Arg target, @Nullable Object from, @Nullable Object to) {
        return ops.stream()
                .map(op -> StepEdits.mapArguments(
                        op, (arg, old) -> hasSameNameAndType(arg, target) && Objects.equals(old, from) ? to : old))
                .toList();
    }

    private static boolean hasSameNameAndType(OpKind.Arg a, OpKind.Arg b) {
        return a.name().equals(b.name()) && a.type() == b.type();
    }
}
