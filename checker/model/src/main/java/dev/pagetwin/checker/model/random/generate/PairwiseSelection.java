package dev.pagetwin.checker.model.random.generate;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Greedily chooses test cases that cover every pair of parameter values which some case has. If every combination is
 * possible, {@link PairwiseTable} is simpler.
 */
final class PairwiseSelection {
    private PairwiseSelection() {}

    /** The pairs must be values with {@code equals}. */
    static <T> List<T> chooseCovering(List<T> cases, Function<T, List<?>> pairsOf) {
        Map<@Nullable Object, Integer> pairNumbers = new HashMap<>();
        // For each case, its pairs that no chosen case covers yet.
        List<BitSet> uncovered = new ArrayList<>();
        for (T candidate : cases) {
            BitSet pairs = new BitSet();
            pairsOf.apply(candidate)
                    .forEach(pair -> pairs.set(pairNumbers.computeIfAbsent(pair, _ -> pairNumbers.size())));
            uncovered.add(pairs);
        }
        List<T> chosen = new ArrayList<>();
        while (uncovered.stream().anyMatch(pairs -> !pairs.isEmpty())) {
            BitSet mostUncovered = Collections.max(uncovered, Comparator.comparingInt(BitSet::cardinality));
            int best = uncovered.indexOf(mostUncovered);
            BitSet gained = (BitSet) uncovered.get(best).clone();
            uncovered.forEach(pairs -> pairs.andNot(gained));
            chosen.add(cases.get(best));
        }
        return chosen;
    }
}
