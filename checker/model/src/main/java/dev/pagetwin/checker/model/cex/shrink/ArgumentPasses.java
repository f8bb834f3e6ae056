package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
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

    /** A race is moved only to one of the step's first 16 writes or reads of a PTE. */
    private static final int MAX_MOMENTS_TRIED = 16;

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
    private List<@Nullable Object> alternatives(BestRun best, int index, OpKind.Arg arg) {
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

    private static boolean stepHasArgument(BestRun best, int index, OpKind.Arg arg) {
        return argumentsOfStep(best, index).contains(arg);
    }

    private static List<OpKind.Arg> argumentsOfStep(BestRun best, int index) {
        return index < best.size() ? Ops.kindOf(best.step(index)).args() : List.of();
    }

    // ---- several edits at once

    /**
     * Changes an argument, replaces an id and removes a step, all at once. Single edits are not always enough: removing
     * a needless fork loses the failure while later steps still name the child or a copied page.
     */
    boolean combineEdits(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            for (OpKind.Arg arg : argumentsOfStep(best, i)) {
                if (!SimplicityRanking.isId(arg)) {
                    accepted |= tryEachValue(best, i, arg);
                }
            }
        }
        return accepted;
    }

    private boolean tryEachValue(BestRun best, int stepIndex, OpKind.Arg arg) {
        boolean accepted = false;
        for (@Nullable Object value : alternatives(best, stepIndex, arg)) {
            // An accepted run replaces the best run, so there may now be another step at this index.
            if (stepHasArgument(best, stepIndex, arg)) {
                Op op = StepEdits.with(best.ops().get(stepIndex), arg, value);
                accepted |= tryEachIdReplacement(best, StepEdits.with(best.ops(), stepIndex, op));
            }
        }
        return accepted;
    }

    private static boolean tryEachIdReplacement(BestRun best, List<Op> edited) {
        boolean accepted = tryEachRemoval(best, edited);
        List<Id> ids = StepEdits.idsUsedBy(edited);
        for (Id from : ids) {
            for (Id to : ids) {
                if (!from.equals(to) && from.getClass() == to.getClass()) {
                    accepted |= tryEachRemoval(best, StepEdits.withIdReplaced(edited, from, to));
                }
            }
        }
        return accepted;
    }

    private static boolean tryEachRemoval(BestRun best, List<Op> edited) {
        boolean accepted = best.offer(edited);
        List<Id> mms = StepEdits.idsUsedBy(edited).stream()
                .filter(MmId.class::isInstance)
                .toList();
        for (int i = 0; i < edited.size() && !best.isOutOfBudget(); i++) {
            List<Op> before = edited.subList(0, i);
            List<Op> after = edited.subList(i + 1, edited.size());
            accepted |= best.offer(joined(before, after));
            for (int mm = 1; mm < mms.size(); mm++) {
                accepted |= best.offer(joined(before, StepEdits.withIdsExchanged(after, mms.get(0), mms.get(mm))));
            }
        }
        return accepted;
    }

    private static List<Op> joined(List<Op> before, List<Op> after) {
        List<Op> ops = new ArrayList<>(before);
        ops.addAll(after);
        return ops;
    }

    // ---- races

    /** Drops a step's race, or moves it to an earlier moment or a lower address. */
    static boolean simplifyRaces(BestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            if (best.step(i) instanceof Raced raced) {
                for (Op simpler : simplerRaces(raced)) {
                    if (best.offerWithStepReplaced(i, simpler)) {
                        accepted = true;
                        break;
                    }
                }
            }
        }
        return accepted;
    }

    private static List<Op> simplerRaces(Raced raced) {
        Op withoutRace = raced.alone();
        if (!(raced.race() instanceof PteRace race)) {
            // The other CPU holds a lock. In the simplest such race, the step's first trylock fails.
            return List.of(withoutRace, new Raced(withoutRace, new LockRace(/* number= */ 1)));
        }
        List<Op> simpler = new ArrayList<>(List.of(withoutRace));
        for (int number = 1; number <= Math.min(MAX_MOMENTS_TRIED, race.number()); number++) {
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
}
