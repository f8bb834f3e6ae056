package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.JobResult.PageDifference;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells {@link DifferingStates} how promising a state is in which the pages of the patched kernel differ from those of
 * the unpatched kernel. A state ranks the higher, the more about it is new.
 *
 * <p>A <em>fact</em> is one property of a page, such as a flag. A <em>difference</em> is the list of the facts that
 * only one of the kernels has, such as {@code [+no saved tags, -saved tags]}.
 */
final class DifferenceRanker {
    /** What a differing state was the first to show. The most promising comes first. */
    enum Rank {
        /** No earlier state differed in exactly these facts. */
        NEW_DIFFERENCE,
        /** The difference is known, but the pages of the base have a fact that has not yet occurred with it. */
        NEW_FACT,
        /** The difference is known, but the start state has a value that has not yet occurred with it. */
        NEW_VALUE,
        /** Only the exact pair of states is new: the VMAs and pages of the patched kernel, and the base's pages. */
        NEW_PAIR
    }

    /** A detail, such as a fact or a value of the start state, that has occurred together with a difference. */
    private record SeenDetail(List<String> difference, String detail) {}

    private final Set<SeenDetail> seen = new HashSet<>();

    /**
     * Records all details of a differing state, and returns the best rank that a new one earns. Null if none is new.
     */
    @Nullable
    Rank recordAndRank(PageDifference state) {
        List<String> difference = state.differing();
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

    /** Records that details have occurred with a difference, and returns whether one of them had not before. */
    private boolean addDetails(List<String> difference, List<?> details) {
        boolean hasNewDetail = false;
        for (Object detail : details) {
            hasNewDetail |= seen.add(new SeenDetail(difference, String.valueOf(detail)));
        }
        return hasNewDetail;
    }
}
