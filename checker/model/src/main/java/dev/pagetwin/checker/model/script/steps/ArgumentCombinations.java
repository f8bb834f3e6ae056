package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Numbers the ways to fill in an operation's arguments, the last varying fastest. The folio order varies slowest, so
 * that all frames are tried for a large folio before a smaller one.
 */
final class ArgumentCombinations {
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
