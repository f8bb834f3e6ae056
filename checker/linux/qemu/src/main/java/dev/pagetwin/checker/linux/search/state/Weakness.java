package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The ways in which a {@link StartState} can be a poor test of its values. A bug might go unseen there, so the
 * {@link CoveringArray} still wants its combinations in another state.
 *
 * @param unchecked whether the specification does not judge what the program reads
 */
record Weakness(boolean unchecked, boolean halved) {
    private static final Set<Value> HALVING_VALUES = Dimension.VALUES.stream()
            .filter(value -> {
                StartState state = StartState.DEFAULT.with(List.of(value));
                return state.halvedValue() != null || state.usesLowerHalf();
            })
            .collect(Collectors.toSet());

    static Weakness of(StartState state) {
        boolean unchecked = state.values().stream().anyMatch(Value::makesReadsUnchecked);
        return new Weakness(unchecked, /* halved= */ state.halvedValue() != null);
    }

    static boolean isHalving(Value value) {
        return HALVING_VALUES.contains(value);
    }

    /** A weak state tests a combination only if one of the combination's values causes the weakness. */
    boolean countsAsTestOf(int combination) {
        if (unchecked && ValueCombinations.decode(combination).stream().noneMatch(Value::makesReadsUnchecked)) {
            return false;
        }
        return !halved || ValueCombinations.decode(combination).stream().anyMatch(Weakness::isHalving);
    }
}
