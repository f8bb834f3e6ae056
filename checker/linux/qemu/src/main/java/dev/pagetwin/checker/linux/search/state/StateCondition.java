package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A condition on one {@link Dimension}, such as {@code place=swap,mapped} (either value) or {@code place!=swap,mapped}
 * (any other).
 *
 * @param mask bit n is set if the dimension's n-th value satisfies the condition
 */
record StateCondition(int dimension, long mask) {
    private static final Map<String, StateCondition> CACHE = new ConcurrentHashMap<>();

    static StateCondition is(Value value) {
        return new StateCondition(value.dimensionIndex(), bitOf(value));
    }

    static StateCondition parse(String text) {
        return CACHE.computeIfAbsent(text, StateCondition::parseUncached);
    }

    private static StateCondition parseUncached(String text) {
        boolean isNegated = text.contains("!=");
        String[] sides = text.split(isNegated ? "!=" : "=");
        String dimensionName = sides[0];
        long mask = 0;
        for (String valueName : sides[1].split(",")) {
            mask |= bitOf(Dimension.value(dimensionName + "=" + valueName));
        }
        int dimension = Dimension.ALL.indexOf(Dimension.named(dimensionName));
        return new StateCondition(dimension, isNegated ? ~mask : mask);
    }

    StateCondition negated() {
        return new StateCondition(dimension, ~mask);
    }

    boolean holdsIn(List<Value> values) {
        return (mask & bitOf(values.get(dimension))) != 0;
    }

    private static long bitOf(Value value) {
        return 1L << value.indexInDimension();
    }
}
