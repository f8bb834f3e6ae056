package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.SwapWorkload.Round;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.impl.arch.ArchHooks;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * One run of a {@link SwapWorkload} on a new instance of a design (the implementation under test), with the object
 * counts that it has produced. {@link LeakRuleLearner} runs many trials to learn which of the design's fields can leak.
 *
 * <p>A trial consists of {@linkplain Round rounds}, each of which swaps pages out and releases them again. The rounds
 * differ in their addresses and swap slots, which shows what a field grows with. Objects are counted by {@link Place},
 * such as "the values of the map in the field {@code saved}". The components are listed in the order of the run.
 *
 * @param variant the settings of the workload, such as the pattern of the tags
 * @param atBoot the object counts before the first round
 * @param singlePageRounds some rounds of one page each, which show whether the design defers its frees
 * @param firstFullRound a round of many pages
 * @param roundWithNewSlots a second full round, with other addresses and other slots
 * @param roundWithReusedSlots a third full round, with yet other addresses, and the slots of the first full round
 * @param countsOfRepeats the object counts after the third full round and after each repeat of it. That round is
 *     repeated for as long as any place keeps growing
 * @param endlesslyGrowing the places that grew in the third full round and in every repeat
 * @param contents the values that the design held after the second full round
 * @param hasAllocatedTagBuffer whether the design has asked the kernel for memory for saved tags
 */
record LeakTrial(
        WorkloadVariant variant,
        ObjectCensus atBoot,
        List<Round> singlePageRounds,
        Round firstFullRound,
        Round roundWithNewSlots,
        Round roundWithReusedSlots,
        List<ObjectCensus> countsOfRepeats,
        Set<Place> endlesslyGrowing,
        Map<Place, PlaceContents> contents,
        boolean hasAllocatedTagBuffer) {
    private static final int PAGES = SwapWorkload.PAGES;
    private static final int SINGLE_PAGE_ROUNDS = PAGES / 8;

    /** A place that still grows after this many repeats, or 4,096 pages, is taken to grow for ever. */
    private static final int MAX_REPEATS = 16;

    /**
     * Runs a trial.
     *
     * @param seed the seed of the pages' tags
     * @param knownEndless the places that grew for ever in earlier trials. To save time, they get only one repeat. This
     *     trial adds its own endless places to the set
     */
    static LeakTrial run(ArchHooks design, WorkloadVariant variant, long seed, Set<Place> knownEndless) {
        SwapWorkload workload = new SwapWorkload(design, variant, PAGES, seed);
        ObjectCensus atBoot = workload.census();
        List<Round> singlePageRounds = new ArrayList<>();
        for (int page = 0; page < SINGLE_PAGE_ROUNDS; page++) {
            singlePageRounds.add(workload.round(/* firstVa= */ page, /* firstSlot= */ page, /* pages= */ 1));
        }
        Round firstFullRound = workload.round(/* firstVa= */ 0, /* firstSlot= */ 0, PAGES);
        Round roundWithNewSlots = workload.round(/* firstVa= */ PAGES, /* firstSlot= */ PAGES, PAGES);
        Map<Place, PlaceContents> contents = workload.contents();
        Round roundWithReusedSlots = workload.round(/* firstVa= */ 2 * PAGES, /* firstSlot= */ 0, PAGES);

        List<ObjectCensus> countsOfRepeats = new ArrayList<>(List.of(roundWithReusedSlots.allReleased()));
        // A pool or a cache stops growing at some point, and a leak does not. So repeat the last round while a place
        // grows, unless that place is already known to grow for ever.
        Set<Place> growing = roundWithReusedSlots.allReleased().grownSince(roundWithNewSlots.allReleased());
        Set<Place> endlesslyGrowing = new HashSet<>(growing);
        boolean needsRepeat = !growing.isEmpty();
        while (needsRepeat && countsOfRepeats.size() <= MAX_REPEATS) {
            workload.uncountedRound(/* firstVa= */ 2 * PAGES, /* firstSlot= */ 0, PAGES);
            ObjectCensus after = workload.census();
            growing = after.grownSince(countsOfRepeats.get(countsOfRepeats.size() - 1));
            countsOfRepeats.add(after);
            endlesslyGrowing.retainAll(growing);
            needsRepeat = !knownEndless.containsAll(growing);
        }
        knownEndless.addAll(endlesslyGrowing);
        return new LeakTrial(
                variant,
                atBoot,
                singlePageRounds,
                firstFullRound,
                roundWithNewSlots,
                roundWithReusedSlots,
                countsOfRepeats,
                endlesslyGrowing,
                contents,
                workload.hasAllocatedTagBuffer());
    }

    /** The object counts after the very first page was swapped out and released. */
    ObjectCensus afterFirstPage() {
        return singlePageRounds.get(0).allReleased();
    }

    /** Whether this trial makes trylocks of the design fail. */
    boolean hasFailingTrylock() {
        return variant.hasFailingTrylock();
    }

    /** Whether the design has refused to save the very first page, though no trylock failed. */
    boolean refusedFirstPage() {
        return !hasFailingTrylock() && singlePageRounds.get(0).savedPages() == 0;
    }

    /** Whether the design has refused some page of the first full round, though no trylock failed. */
    boolean ranOutOfCapacity() {
        return !hasFailingTrylock() && firstFullRound.savedPages() < PAGES;
    }

    /** Whether the place keeps an object for a page that was swapped in, until that page is unmapped. */
    boolean keepsObjectWhileResident(Place place) {
        return firstFullRound.lastPageResident().at(place)
                > firstFullRound.allReleased().at(place);
    }

    /** Whether a field holds different values in this trial and in the other trial. */
    boolean differsIn(Field field, LeakTrial other) {
        return contents.keySet().stream()
                .filter(place -> place.field().equals(field))
                .anyMatch(place -> !Objects.equals(contents.get(place), other.contents.get(place)));
    }

    /** The places that have held an object at boot, or at any count during the rounds. */
    Set<Place> usedPlaces() {
        Set<Place> places = new HashSet<>(atBoot.objects().keySet());
        for (Round round : rounds()) {
            places.addAll(round.allInSwap().objects().keySet());
            places.addAll(round.lastPageResident().objects().keySet());
            places.addAll(round.allReleased().objects().keySet());
        }
        return places;
    }

    /** The number of objects that remain at a place after each round. */
    IntStream leftAfterEachRound(Place place) {
        return rounds().stream().mapToInt(round -> round.allReleased().at(place));
    }

    private List<Round> rounds() {
        List<Round> rounds = new ArrayList<>(singlePageRounds);
        rounds.addAll(List.of(firstFullRound, roundWithNewSlots, roundWithReusedSlots));
        return rounds;
    }
}
