package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Numbers the ways to fill in the arguments of an operation, given a list of values for each argument. The order is
 * that of nested loops, in which the last argument varies fastest. With the values A, B for {@code mm} and v0, v1 for
 * {@code va}, combinations 0 to 3 are (A, v0), (A, v1), (B, v0) and (B, v1).
 *
 * <p>The exception is the folio order, which varies slowest. That way, all frames are tried for a large folio before a
 * smaller folio is tried.
 */
final class ArgumentCombinations {
    private final OpKind kind;

    /** The values to try for each argument, in order of preference. */
    private final List<List<@Nullable Object>> valuesByArgument;

    /** The indices of the arguments, from the innermost loop to the outermost. */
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

    /** Whether there is no combination, because an argument has no value. */
    boolean isEmpty() {
        return valuesByArgument.stream().anyMatch(List::isEmpty);
    }

    /** The number of combinations to try. There may be very many, so they end at {@link ReplayCost#MAX_OPERATIONS}. */
    int count() {
        long count = 1;
        for (List<@Nullable Object> choices : valuesByArgument) {
            count = Math.min(count * choices.size(), ReplayCost.MAX_OPERATIONS);
        }
        return (int) count;
    }

    /**
     * The operation for the combination with this index. For example, let the fastest argument have 3 values, and the
     * next argument 2. Then index 5 selects value 5 % 3 = 2 of the fastest argument, and value (5 / 3) % 2 = 1 of the
     * next.
     */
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
