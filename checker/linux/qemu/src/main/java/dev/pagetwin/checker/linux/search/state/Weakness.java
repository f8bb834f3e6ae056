package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The ways in which a {@link StartState} can be a poor test of its values. Suppose that a state has
 * {@code folio=pmd}, {@code sharing=forked}, and a third value that turns off the check of what the program reads. A
 * bug with forked THPs might then go unseen, so the {@link CoveringArray} still wants that pair in another state.
 *
 * @param unchecked whether the specification does not judge what the program reads
 * @param halved whether one of the state's values applies to only half of the pages
 */
record Weakness(boolean unchecked, boolean halved) {
    /** The values that make a state halved, or that choose the half. */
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

    /** Whether a value makes a state halved, or chooses the half. */
    static boolean isHalving(Value value) {
        return HALVING_VALUES.contains(value);
    }

    /**
     * Whether the state counts as a test of a pair or triple of its values, numbered by {@link ValueCombinations}. A
     * state without a weakness always counts. A weak state counts only if one of those values causes the weakness.
     */
    boolean countsAsTestOf(int combination) {
        if (unchecked && ValueCombinations.decode(combination).stream().noneMatch(Value::makesReadsUnchecked)) {
            return false;
        }
        return !halved || ValueCombinations.decode(combination).stream().anyMatch(Weakness::isHalving);
    }
}
