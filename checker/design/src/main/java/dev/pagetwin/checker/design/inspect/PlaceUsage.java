package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.SwapWorkload.Round;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.function.BooleanSupplier;

/**
 * How a design (the implementation under test) manages the objects at one {@link Place}, such as the values of one of
 * its maps. {@link #classify} reads this from the object counts of one {@link LeakTrial}.
 *
 * <p>A trial consists of rounds. Each round swaps pages out, and then releases (unmaps and frees) them:
 *
 * <ol>
 *   <li>some rounds of a single page;
 *   <li>the first full round, of 256 pages;
 *   <li>a full round with new addresses and new swap slots;
 *   <li>a full round with new addresses again, which reuses the slots of the first full round;
 *   <li>repeats of that last round, for as long as some place keeps growing.
 * </ol>
 *
 * <p>For example, take a map that gets an entry for each page in swap. After the three full rounds, it has 0, 0 and 0
 * entries if the design frees them. If the design never frees them, the map has 256, 512 and 768 entries when its keys
 * are addresses, and 256, 512 and 512 when they are slots.
 */
enum PlaceUsage {
    /** The number of objects does not depend on the number of pages. */
    BOUNDED,

    /** The place gets more objects with more pages in swap, and gives them up afterwards. */
    FREED,

    /** The place keeps objects for later pages, as a pool, a free list, a batch or a table does. */
    REUSED,

    /** The place gets an object for each page, and neither frees nor reuses it. */
    LEAKED;

    /**
     * Decides how the design has used a place in a trial. The first rule that applies gives the answer.
     *
     * @param isObjectPerSlotALeak decides the case that the place keeps one object for each swap slot ever used. The
     *     counts of a single trial cannot tell whether that is a leak, or a table that is indexed by slot
     */
    static PlaceUsage classify(LeakTrial trial, Place place, BooleanSupplier isObjectPerSlotALeak) {
        if (trial.repeats().endlesslyGrowing().contains(place)) {
            return LEAKED;
        }
        Counts counts = new Counts(trial, place);
        if (counts.shrinksWithReusedSlots() || counts.changesDuringRepeats()) {
            // The place does not grow for ever, so the design has freed a batch of objects, or has filled up a cache.
            return REUSED;
        }
        if (counts.staysFullWithEmptySwap() || counts.freesOnlySomeObjects() || counts.growsWithNewAddresses()) {
            return LEAKED;
        }
        if (counts.growsWithNewSlots()) {
            return isObjectPerSlotALeak.getAsBoolean() ? LEAKED : REUSED;
        }
        if (counts.freesOneObjectPerPage()) {
            return FREED;
        }
        if (counts.isFreeList() || counts.isPool()) {
            return REUSED;
        }
        if (counts.growsWithPagesInSwap()) {
            // Several pages share an object, for example an object for each group of slots.
            return counts.returnsToCountAfterOnePage() ? FREED : REUSED;
        }
        return BOUNDED;
    }

    /**
     * The numbers of objects at one place during one trial, and the patterns that they can show. A count named
     * {@code after...} is taken at the end of that round, when all its pages are released.
     */
    private static final class Counts {
        private final LeakTrial trial;
        private final Place place;

        private final int atBoot;
        /** Unlike {@link #atBoot}, this includes any tables that the design creates when it saves the first page. */
        private final int afterOnePage;

        private final int withFirstFullRoundInSwap;
        private final int afterFirstFullRound;
        private final int afterNewSlots;
        private final int afterReusedSlots;

        Counts(LeakTrial trial, Place place) {
            this.trial = trial;
            this.place = place;
            this.atBoot = trial.atBoot().at(place);
            this.afterOnePage = trial.afterFirstPage().at(place);
            this.withFirstFullRoundInSwap = trial.firstFullRound().allInSwap().at(place);
            this.afterFirstFullRound = trial.firstFullRound().allReleased().at(place);
            this.afterNewSlots = trial.roundWithNewSlots().allReleased().at(place);
            this.afterReusedSlots = trial.roundWithReusedSlots().allReleased().at(place);
        }

        boolean shrinksWithReusedSlots() {
            return afterReusedSlots < afterNewSlots;
        }

        boolean changesDuringRepeats() {
            return trial.repeats().counts().stream().anyMatch(census -> census.at(place) != afterReusedSlots);
        }

        /** Whether the design has no room for any page in the last round, because unfreed objects fill its store. */
        boolean staysFullWithEmptySwap() {
            boolean refusesEveryPage = trial.roundWithReusedSlots().savedPages() == 0;
            return refusesEveryPage && afterNewSlots > atBoot && afterNewSlots > afterOnePage;
        }

        /** Whether the place gives back only a part of its objects, and the rest pile up. */
        boolean freesOnlySomeObjects() {
            boolean getsOnePerPage = isOnePerPage(withFirstFullRoundInSwap - atBoot, trial.firstFullRound());
            boolean keepsAPart = atBoot < afterFirstFullRound && afterFirstFullRound < withFirstFullRoundInSwap;
            boolean keepsMoreAfterNextRound = afterNewSlots > afterFirstFullRound;
            return getsOnePerPage && keepsAPart && keepsMoreAfterNextRound;
        }

        /** Whether each page leaves an object behind in the round in which only the addresses are new. */
        boolean growsWithNewAddresses() {
            return isOnePerPage(afterReusedSlots - afterNewSlots, trial.roundWithReusedSlots());
        }

        /** Whether each page leaves an object behind in the round in which the slots are new. */
        boolean growsWithNewSlots() {
            return isOnePerPage(afterNewSlots - afterFirstFullRound, trial.roundWithNewSlots());
        }

        boolean freesOneObjectPerPage() {
            return isOnePerPage(withFirstFullRoundInSwap - afterFirstFullRound, trial.firstFullRound());
        }

        /** A free list shrinks as pages are swapped out. */
        boolean isFreeList() {
            return withFirstFullRoundInSwap < afterOnePage;
        }

        /** A pool keeps its objects after the pages are released. */
        boolean isPool() {
            return isOnePerPage(afterFirstFullRound - afterOnePage, trial.firstFullRound());
        }

        /** Whether the place has more objects with many pages in swap than with a single page. */
        boolean growsWithPagesInSwap() {
            // Skip the very first round, in which the design may create other objects.
            Round secondSinglePageRound = trial.singlePageRounds().get(1);
            int withOnePage = secondSinglePageRound.allInSwap().at(place);
            int withNewSlotsInSwap = trial.roundWithNewSlots().allInSwap().at(place);
            return Math.max(withFirstFullRoundInSwap, withNewSlotsInSwap) > withOnePage;
        }

        boolean returnsToCountAfterOnePage() {
            return afterNewSlots <= afterOnePage;
        }

        /**
         * Whether there is about one object for each page that a round has swapped out. Three quarters are enough: a
         * page may need no object of its own, if it has the same tags as another page or its tags fit into a cache.
         */
        private static boolean isOnePerPage(int objects, Round round) {
            return objects > round.savedPages() * 3 / 4;
        }
    }
}
