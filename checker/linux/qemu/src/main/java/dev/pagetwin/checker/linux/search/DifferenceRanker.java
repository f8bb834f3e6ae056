package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.JobResult.PageDifference;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ranks a state whose pages differ from the base by how unlike the earlier ones it is. Its difference lists the facts
 * of only one kernel, with {@code +} for the patched one and {@code -} for the base.
 */
final class DifferenceRanker {
    /** What a differing state was the first to show. The most promising comes first. */
    enum Rank {
        NEW_DIFFERENCE,
        /** A known difference, on pages with a new fact on the base. */
        NEW_FACT,
        /** A known difference, with a new value of the start state. */
        NEW_VALUE,
        /** Only the exact VMAs, and pages on both kernels, are new. */
        NEW_PAIR
    }

    private record SeenDetail(List<String> difference, String detail) {}

    private final Set<SeenDetail> seen = new HashSet<>();

    /** Returns null if no detail is new. */
    @Nullable
    Rank recordAndRank(PageDifference state) {
        List<String> difference = state.differing();
        // The difference is recorded as a detail of itself, so that one set also tells whether it has occurred at all.
        boolean isNewDifference = addDetails(difference, List.of(difference));
        boolean hasNewFact = addDetails(difference, state.ofBase());
        boolean hasNewValue = addDetails(difference, state.after().start().values());
        boolean isNewPair = addDetails(difference, List.of(state.key()));
        if (isNewDifference) {
            return Rank.NEW_DIFFERENCE;
        }
        if (hasNewFact) {
            return Rank.NEW_FACT;
        }
        if (hasNewValue) {
            return Rank.NEW_VALUE;
        }
        return isNewPair ? Rank.NEW_PAIR : null;
    }

    private boolean addDetails(List<String> difference, List<?> details) {
        boolean hasNewDetail = false;
        for (Object detail : details) {
            hasNewDetail |= seen.add(new SeenDetail(difference, String.valueOf(detail)));
        }
        return hasNewDetail;
    }
}
