package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.search.JobResult.PageDifference;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ranks a state of memory in which the pages of the patched kernel differ from those of the <em>base</em>, the kernel
 * without the patch. {@link DifferingStates} explores the best-ranked states first. A state ranks high if it is unlike
 * the states that were ranked before.
 *
 * <p>A <em>fact</em> is one property of a page, such as a flag. A state's <em>difference</em> is the list of the facts
 * that hold on only one of the kernels, such as {@code [+no saved tags, -saved tags]}. A plus stands for the patched
 * kernel, and a minus for the base.
 */
final class DifferenceRanker {
    /** What a differing state was the first to show. The most promising comes first. */
    enum Rank {
        /** No earlier state had this difference. */
        NEW_DIFFERENCE,
        /** Earlier states had this difference, but this state's pages have a fact on the base that theirs lacked. */
        NEW_FACT,
        /**
         * Earlier states had this difference, but this test began with a new value of some start condition, such as
         * {@code folio=pmd}.
         */
        NEW_VALUE,
        /** Nothing above is new, but no earlier state had exactly the same VMAs, and the same pages on both kernels. */
        NEW_PAIR
    }

    /** A detail, such as a fact or a start condition, that some state has had together with this difference. */
    private record SeenDetail(List<String> difference, String detail) {}

    private final Set<SeenDetail> seen = new HashSet<>();

    /**
     * Records all details of a differing state, and returns the state's rank. Returns null if no detail is new.
     */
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

    /** Records that details have occurred with a difference. Returns whether any of them is new for that difference. */
    private boolean addDetails(List<String> difference, List<?> details) {
        boolean hasNewDetail = false;
        for (Object detail : details) {
            hasNewDetail |= seen.add(new SeenDetail(difference, String.valueOf(detail)));
        }
        return hasNewDetail;
    }
}
