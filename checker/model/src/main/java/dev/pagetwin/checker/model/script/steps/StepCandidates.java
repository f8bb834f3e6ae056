package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.ArgumentValues;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.RaceReader;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.compound.Race;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Pin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Completes a hand-written step. A line of a {@link StepFile} may omit arguments, such as the frame that a fault
 * allocates. This class holds the values to try for each argument: the value on the line, or else the
 * {@link ArgumentDefaults}. Each combination of values is a <em>candidate</em> operation, and {@link #choose} picks the
 * first that suits the current state.
 *
 * <p>A candidate is <em>possible</em> if the specification does not reject it. If none is possible, the <em>nearest
 * miss</em> is chosen, so that the error message gives a useful reason. The nearest miss is the first candidate that is
 * rejected for a better reason than a badly chosen frame, slot or child.
 *
 * <p>A file may model an older release of Linux, which lacks some operations. The parameter {@code inRelease} tests
 * whether the release has an operation.
 */
public final class StepCandidates {
    /** The rejections that usually say only that another page, slot or child should have been chosen. */
    private static final Set<Rejection> WRONG_CHOICE = Set.of(
            Rejection.PAGE_FREE,
            Rejection.PAGE_IN_USE,
            Rejection.SLOT_UNUSED,
            Rejection.SLOT_IN_USE,
            Rejection.NOT_ALIGNED,
            Rejection.MM_EXISTS);

    private final OpKind kind;

    /** The values to try for each argument, in order of preference. */
    private final List<List<@Nullable Object>> valuesByArgument;

    /** The indices of the arguments, starting with the argument that varies fastest from one candidate to the next. */
    private final List<Integer> fastestFirst = new ArrayList<>();

    /** The access by another CPU that the line asks to race with the step, or null. */
    private final @Nullable Race race;

    private StepCandidates(OpKind kind, List<List<@Nullable Object>> valuesByArgument, @Nullable Race race) {
        this.race = race;
        this.kind = kind;
        this.valuesByArgument = valuesByArgument;
        for (int arg = 0; arg < valuesByArgument.size(); arg++) {
            // Each argument goes to the front, so later arguments vary faster. The folio order goes to the back, so
            // that all frames are tried for a large folio before a smaller folio is tried.
            if (kind.args().get(arg).name().equals("order")) {
                fastestFirst.add(arg);
            } else {
                fastestFirst.add(0, arg);
            }
        }
    }

    /** The candidates for a line. {@code file} is the file's name, for error messages. */
    static StepCandidates forWrittenStep(WrittenStep step, Bounds bounds, String file) throws CexException {
        List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
        for (OpKind.Arg arg : step.kind().args()) {
            Word given = step.arguments().get(arg.name());
            List<@Nullable Object> values = new ArrayList<>();
            if (given == null && step.kind().type() == Pin.class && arg.name().equals("write")) {
                // Try only a pin for writing. If the file has forgotten the write fault before it, that gives an error.
                // Falling back to a read pin would hide the mistake.
                values.add(true);
            } else if (given == null) {
                values.addAll(ArgumentDefaults.valuesToTry(arg, bounds));
            } else {
                // The line gives the value, so parse it.
                values.add(new ArgumentValues(arg, bounds).readHandWritten(given));
            }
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

    /**
     * Parses one step in the syntax of a {@link StepFile}, and chooses the arguments that it omits. The step need not
     * be possible.
     *
     * @throws CexException if the text is not a step within the machine's bounds
     */
    public static Op parseAndComplete(String text, Machine machine) throws CexException {
        // Treat the text as line 1 of a file without a name. A Line may be joined from several pieces, and has one
        // here.
        Line.Piece wholeLine = new Line.Piece(/* offset= */ 0, /* lineNumber= */ 1, /* charactersBefore= */ 0);
        WordCursor words = new Line("", CexTextRules.printable(text), List.of(wholeLine)).words();
        Word name = words.next();
        WrittenStep step = WrittenStep.parse(/* line= */ 1, name, words);
        // A line of a file may end with the result that it expects. That is not allowed here.
        if (step.expected() != null) {
            throw name.unexpected("a result", "only a step");
        }
        return forWrittenStep(step, machine.bounds(), /* file= */ "")
                .choose(machine, /* expected= */ null, /* inRelease= */ op -> true);
    }

    /**
     * The candidates for one kind of operation. {@code values} lists the values of each argument, in order of
     * preference.
     */
    public static StepCandidates forKind(OpKind kind, Function<OpKind.Arg, List<@Nullable Object>> values) {
        List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
        for (OpKind.Arg arg : kind.args()) {
            valuesByArgument.add(values.apply(arg));
        }
        return new StepCandidates(kind, valuesByArgument, /* race= */ null);
    }

    /** All possible candidates, or else only the nearest miss. Empty if there is no candidate at all. */
    public List<Op> possibleOrNearest(Machine machine) {
        List<Op> possible = candidates().filter(op -> isPossible(op, machine)).toList();
        boolean hasNoCandidates = valuesByArgument.stream().anyMatch(List::isEmpty);
        if (!possible.isEmpty() || hasNoCandidates) {
            return possible;
        }
        return List.of(choose(machine, /* expected= */ null, /* inRelease= */ op -> true));
    }

    /** The guard of an operation returns the reason why the specification rejects it, or null if it does not. */
    private static boolean isPossible(Op op, Machine machine) {
        return op.guard(machine) == null;
    }

    private static boolean isNearMiss(Op op, Machine machine) {
        Rejection reason = op.guard(machine);
        return reason != null && !WRONG_CHOICE.contains(reason);
    }

    /**
     * Picks a candidate by the first of these rules that applies:
     *
     * <ol>
     *   <li>the first candidate that is rejected for the reason that the line expects;
     *   <li>the first possible candidate;
     *   <li>the nearest miss;
     *   <li>the first candidate that the modelled release has;
     *   <li>the first candidate.
     * </ol>
     */
    Op choose(Machine machine, @Nullable Result expected, Predicate<Op> inRelease) {
        Op chosen = null;
        if (expected instanceof Result.Rejected rejected) {
            chosen = firstMatching(inRelease.and(op -> op.guard(machine) == rejected.reason()));
        }
        if (chosen == null) {
            chosen = firstPossible(machine, inRelease);
        }
        if (chosen == null) {
            chosen = firstMatching(inRelease.and(op -> isNearMiss(op, machine)));
        }
        if (chosen == null) {
            chosen = firstMatching(inRelease);
        }
        return chosen == null ? candidate(0) : chosen;
    }

    /** The first candidate that the modelled release has and the specification allows; null if there is none. */
    @Nullable
    Op firstPossible(Machine machine, Predicate<Op> inRelease) {
        return firstMatching(inRelease.and(op -> isPossible(op, machine)));
    }

    private @Nullable Op firstMatching(Predicate<Op> test) {
        return candidates().filter(test).findFirst().orElse(null);
    }

    /**
     * The candidates in order of preference. There may be very many, so they end at {@link ReplayCost#MAX_OPERATIONS}.
     */
    private Stream<Op> candidates() {
        long count = 1;
        for (List<@Nullable Object> domain : valuesByArgument) {
            count = Math.min(count * domain.size(), ReplayCost.MAX_OPERATIONS);
        }
        return IntStream.range(0, (int) count).mapToObj(this::candidate);
    }

    /**
     * The candidate with this index. The index is read as a mixed-radix number with one digit for each argument, and
     * each digit selects a value of its argument. {@link #fastestFirst} lists the arguments from the lowest digit up.
     */
    private Op candidate(int index) {
        List<@Nullable Object> values =
                new ArrayList<>(Collections.<@Nullable Object>nCopies(valuesByArgument.size(), null));
        int remaining = index;
        for (int arg : fastestFirst) {
            List<@Nullable Object> domain = valuesByArgument.get(arg);
            values.set(arg, domain.get(remaining % domain.size()));
            remaining /= domain.size();
        }
        Op op = kind.make(values);
        return race == null ? op : new Raced(op, race);
    }
}
