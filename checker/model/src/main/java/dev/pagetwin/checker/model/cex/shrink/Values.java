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
 * Shrink passes that change the values of arguments. Each is a {@link Pass}: it offers edited runs to the
 * {@link ShortestRun}, and returns whether any run was accepted. {@link Simplicity} ranks the values, from 0 for the
 * simplest.
 *
 * <p>An accepted candidate replaces the best run in the middle of a pass. So the loops ask {@link #has} whether the
 * step at an index still has the argument that they are changing.
 */
final class Values {
    /**
     * How many of an argument's simplest values are tried. Two more values are always tried: the value at half the
     * current rank, and the value at the next lower rank.
     */
    private static final int SIMPLEST_VALUES_TRIED = 16;

    private final Simplicity simplicity;

    Values(Simplicity simplicity) {
        this.simplicity = simplicity;
    }

    /** The arguments of the operation at an index; empty if out of range. */
    static List<OpKind.Arg> args(ShortestRun best, int index) {
        return index < best.size() ? Ops.kindOf(best.ops().get(index)).args() : List.of();
    }

    /** Whether the operation at an index still has this argument; the trace may have changed. */
    static boolean has(ShortestRun best, int index, OpKind.Arg arg) {
        return args(best, index).contains(arg);
    }

    /** The values to try, simplest first, excluding the current value. */
    List<@Nullable Object> alternatives(ShortestRun best, int index, OpKind.Arg arg) {
        List<@Nullable Object> candidates = simplicity.values(arg);
        if (!has(best, index, arg)) {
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
    boolean singleArguments(ShortestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : args(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (has(best, i, arg) && !best.exhausted()) {
                        Op changed = Edit.with(best.ops().get(i), arg, value);
                        accepted |= best.offer(Edit.with(best.ops(), i, changed));
                    }
                }
            }
        }
        return accepted;
    }

    /** Drops a race, or moves it to an earlier moment or a lower address. */
    static boolean races(ShortestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            if (best.ops().get(i) instanceof Raced raced) {
                int index = i;
                accepted |= simplerRaces(raced).stream().anyMatch(op -> best.offer(Edit.with(best.ops(), index, op)));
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
    boolean argumentPairs(ShortestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size() && best.isShort(); i++) {
            List<OpKind.Arg> args = args(best, i);
            for (int first = 0; first < args.size(); first++) {
                for (int second = first + 1; second < args.size(); second++) {
                    accepted |= argumentPairs(best, i, args.get(first), args.get(second));
                }
            }
        }
        return accepted;
    }

    private boolean argumentPairs(ShortestRun best, int index, OpKind.Arg first, OpKind.Arg second) {
        boolean accepted = false;
        List<Id> used = Edit.ids(best.ops());
        for (@Nullable Object firstValue : alternatives(best, index, first)) {
            for (@Nullable Object secondValue : alternatives(best, index, second)) {
                boolean usesOnlyKnownIds = introducesNoId(firstValue, used) && introducesNoId(secondValue, used);
                if (usesOnlyKnownIds && has(best, index, first) && has(best, index, second) && !best.exhausted()) {
                    Op op = Edit.with(Edit.with(best.ops().get(index), first, firstValue), second, secondValue);
                    accepted |= best.offer(Edit.with(best.ops(), index, op));
                }
            }
        }
        return accepted;
    }

    private static boolean introducesNoId(@Nullable Object value, List<Id> used) {
        return !(value instanceof Id id) || used.contains(id);
    }

    /** Replaces all occurrences of an argument value together, such as a tag that is stored and later checked. */
    boolean everywhere(ShortestRun best) {
        boolean accepted = false;
        for (int i = 0; i < best.size(); i++) {
            for (OpKind.Arg arg : args(best, i)) {
                for (@Nullable Object value : alternatives(best, i, arg)) {
                    if (!Simplicity.isId(arg) && has(best, i, arg) && !best.exhausted()) {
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
                .map(op -> Edit.map(op, (arg, old) -> sameDomain(arg, sample) && Objects.equals(old, from) ? to : old))
                .toList();
    }

    private static boolean sameDomain(OpKind.Arg a, OpKind.Arg b) {
        return a.name().equals(b.name()) && a.type() == b.type();
    }
}
