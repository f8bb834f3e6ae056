package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.ArgumentValues;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexPrinter;
import dev.pagetwin.checker.model.cex.RaceReader;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.compound.Race;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Pin;
import dev.pagetwin.spec.state.Id;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Fills in the arguments that a hand-written step omits. Each way to do so is a candidate. */
public final class StepCandidates {
    /**
     * The rejections that usually mean only that this class should have picked another frame, slot or child process.
     */
    private static final Set<Rejection> WRONG_CHOICE = Set.of(
            Rejection.PAGE_FREE,
            Rejection.PAGE_IN_USE,
            Rejection.SLOT_UNUSED,
            Rejection.SLOT_IN_USE,
            Rejection.NOT_ALIGNED,
            Rejection.MM_EXISTS);

    private final ArgumentCombinations combinations;

    private final @Nullable Race race;

    private StepCandidates(OpKind kind, List<List<@Nullable Object>> valuesByArgument, @Nullable Race race) {
        this.race = race;
        this.combinations = new ArgumentCombinations(kind, valuesByArgument);
    }

    static StepCandidates forWrittenStep(WrittenStep step, Bounds bounds, String file) throws CexException {
        List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
        for (OpKind.Arg arg : step.kind().args()) {
            List<@Nullable Object> values = valuesToTry(step, arg, bounds);
            if (values.isEmpty()) {
                throw new CexException(
                        file,
                        step.line(),
                        /* column= */ 1,
                        "no value is left for " + arg.name() + "=; give larger bounds");
            }
            valuesByArgument.add(values);
        }
        Word race = step.arguments().get(Raced.ARGUMENT);
        return new StepCandidates(step.kind(), valuesByArgument, race == null ? null : RaceReader.read(race, bounds));
    }

    private static List<@Nullable Object> valuesToTry(WrittenStep step, OpKind.Arg arg, Bounds bounds)
            throws CexException {
        Word given = step.arguments().get(arg.name());
        List<@Nullable Object> values = new ArrayList<>();
        if (given != null) {
            values.add(readValue(given, arg, bounds));
        } else if (step.kind().type() == Pin.class && arg.name().equals("write")) {
            // Also trying write=no would hide that the author has forgotten the write fault before the pin.
            values.add(true);
        } else {
            values.addAll(ArgumentDefaults.valuesToTry(arg, bounds));
        }
        return values;
    }

    private static @Nullable Object readValue(Word given, OpKind.Arg arg, Bounds bounds) throws CexException {
        try {
            return new ArgumentValues(arg, bounds).readHandWritten(given);
        } catch (CexException illegal) {
            boolean isNumbered = Id.class.isAssignableFrom(arg.type()) || arg.type() == int.class;
            String limits = isNumbered ? ", with bounds " + CexPrinter.formatBounds(bounds) : "";
            throw given.mistake(illegal.problem() + " for " + arg.name() + "=" + limits);
        }
    }

    public static StepCandidates forKind(OpKind kind, Function<OpKind.Arg, List<@Nullable Object>> values) {
        List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
        for (OpKind.Arg arg : kind.args()) {
            valuesByArgument.add(values.apply(arg));
        }
        return new StepCandidates(kind, valuesByArgument, /* race= */ null);
    }

    /** If all candidates are rejected, only the one that best explains why. */
    public List<Op> possibleOrBestRejected(Machine machine) {
        if (combinations.isEmpty()) {
            return List.of();
        }
        List<Op> possible = candidates().filter(op -> isPossible(op, machine)).toList();
        return possible.isEmpty() ? List.of(chooseWithoutExpectation(machine)) : possible;
    }

    private Op chooseWithoutExpectation(Machine machine) {
        return choose(machine, /* expected= */ null, /* isAvailable= */ _ -> true);
    }

    /**
     * Prefers, among the available candidates: the expected rejection, a possible step, a helpful rejection, the first.
     * If none is available, returns the first of all, for the caller's error message.
     */
    Op choose(Machine machine, @Nullable Result expected, Predicate<Op> isAvailable) {
        Op chosen = null;
        if (expected instanceof Result.Rejected rejected) {
            chosen = firstMatching(isAvailable.and(op -> op.guard(machine) == rejected.reason()));
        }
        if (chosen == null) {
            chosen = firstPossible(machine, isAvailable);
        }
        if (chosen == null) {
            chosen = firstMatching(isAvailable.and(op -> hasHelpfulRejection(op, machine)));
        }
        if (chosen == null) {
            chosen = firstMatching(isAvailable);
        }
        return chosen == null ? candidate(0) : chosen;
    }

    @Nullable
    Op firstPossible(Machine machine, Predicate<Op> isAvailable) {
        return firstMatching(isAvailable.and(op -> isPossible(op, machine)));
    }

    private @Nullable Op firstMatching(Predicate<Op> test) {
        return candidates().filter(test).findFirst().orElse(null);
    }

    private static boolean isPossible(Op op, Machine machine) {
        return op.guard(machine) == null;
    }

    /** A reason such as "this frame is in use" does not help the author, who has not picked the frame. */
    private static boolean hasHelpfulRejection(Op op, Machine machine) {
        Rejection reason = op.guard(machine);
        return reason != null && !WRONG_CHOICE.contains(reason);
    }

    private Stream<Op> candidates() {
        return IntStream.range(0, combinations.count()).mapToObj(this::candidate);
    }

    private Op candidate(int index) {
        Op op = combinations.operation(index);
        return race == null ? op : new Raced(op, race);
    }

    /**
     * Numbers the ways to fill in an operation's arguments, the last varying fastest. The folio order varies slowest,
     * so that all frames are tried for a large folio before a smaller one.
     */
    private static final class ArgumentCombinations {
        private final OpKind kind;

        private final List<List<@Nullable Object>> valuesByArgument;

        private final List<Integer> fastestFirst = new ArrayList<>();

        ArgumentCombinations(OpKind kind, List<List<@Nullable Object>> valuesByArgument) {
            this.kind = kind;
            this.valuesByArgument = valuesByArgument;
            for (int arg = 0; arg < valuesByArgument.size(); arg++) {
                if (kind.args().get(arg).name().equals("order")) {
                    fastestFirst.add(arg);
                } else {
                    fastestFirst.add(0, arg);
                }
            }
        }

        boolean isEmpty() {
            return valuesByArgument.stream().anyMatch(List::isEmpty);
        }

        /** There may be very many combinations, so they end at {@link ReplayCost#MAX_OPERATIONS}. */
        int count() {
            long count = 1;
            for (List<@Nullable Object> choices : valuesByArgument) {
                count = Math.min(count * choices.size(), ReplayCost.MAX_OPERATIONS);
            }
            return (int) count;
        }

        Op operation(int index) {
            List<@Nullable Object> values =
                    new ArrayList<>(Collections.<@Nullable Object>nCopies(valuesByArgument.size(), null));
            int remaining = index;
            for (int arg : fastestFirst) {
                List<@Nullable Object> choices = valuesByArgument.get(arg);
                values.set(arg, choices.get(remaining % choices.size()));
                remaining /= choices.size();
            }
            return kind.make(values);
        }
    }
}
