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
 * One experiment that shows where a design (the implementation under test) keeps its Java objects, and whether it frees
 * them. {@link LeakRuleLearner} runs many such trials, each on a new instance of the design, to learn which fields can
 * leak. Objects are counted by {@link Place}, such as "the values of the map in the field {@code saved}". An
 * {@link ObjectCensus} has the counts of all places at one moment.
 *
 * <p>A trial consists of {@linkplain Round rounds}. A round swaps pages out, and then releases (unmaps and frees) them.
 * A <em>full</em> round has 256 pages. The rounds differ in their addresses and swap slots, which shows whether a place
 * grows with each new address or with each new slot.
 *
 * @param variant the settings of the trial, such as the pattern of the tags
 * @param atBoot the object counts before the first round
 * @param singlePageRounds the first rounds, of one page each. They show whether the design defers its frees
 * @param firstFullRound the round that follows them
 * @param roundWithNewSlots the second full round, with new addresses and new slots
 * @param roundWithReusedSlots the third full round, again with new addresses, but with the slots of the first
 * @param repeats what happened when the third full round was repeated
 * @param contents a summary of the values at each place after the second full round
 * @param hasAllocatedTagBuffer whether the design has asked the kernel to allocate memory for saved tags
 */
record LeakTrial(
        WorkloadVariant variant,
        ObjectCensus atBoot,
        List<Round> singlePageRounds,
        Round firstFullRound,
        Round roundWithNewSlots,
        Round roundWithReusedSlots,
        Repeats repeats,
        Map<Place, PlaceContents> contents,
        boolean hasAllocatedTagBuffer) {
    private static final int PAGES = SwapWorkload.PAGES;
    private static final int SINGLE_PAGE_ROUNDS = PAGES / 8;

    /** A place that still grows after this many repeats (4,096 pages in all) is taken to grow for ever. */
    private static final int MAX_REPEATS = 16;

    /**
     * A pool or a cache stops growing at some point, and a leak does not. To tell them apart, the third full round is
     * repeated for as long as a place keeps growing.
     *
     * @param counts the object counts after the third full round, and after each repeat
     * @param endlesslyGrowing the places that grew in that round and in every repeat
     */
    record Repeats(List<ObjectCensus> counts, Set<Place> endlesslyGrowing) {}

    /**
     * Runs a trial.
     *
     * @param seed the seed of the pages' tags
     * @param knownEndless the places that grew for ever in earlier trials. This trial adds those that it finds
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
        Repeats repeats = repeatWhileGrowing(
                workload, roundWithNewSlots.allReleased(), roundWithReusedSlots.allReleased(), knownEndless);
        knownEndless.addAll(repeats.endlesslyGrowing());
        return new LeakTrial(
                variant,
                atBoot,
                singlePageRounds,
                firstFullRound,
                roundWithNewSlots,
                roundWithReusedSlots,
                repeats,
                contents,
                workload.hasAllocatedTagBuffer());
    }

    private static Repeats repeatWhileGrowing(
            SwapWorkload workload, ObjectCensus beforeRound, ObjectCensus afterRound, Set<Place> knownEndless) {
        List<ObjectCensus> counts = new ArrayList<>(List.of(afterRound));
        Set<Place> endlesslyGrowing = new HashSet<>(afterRound.grownSince(beforeRound));
        if (endlesslyGrowing.isEmpty()) {
            return new Repeats(counts, endlesslyGrowing);
        }
        ObjectCensus previous = afterRound;
        for (int repeat = 0; repeat < MAX_REPEATS; repeat++) {
            workload.uncountedRound(/* firstVa= */ 2 * PAGES, /* firstSlot= */ 0, PAGES);
            ObjectCensus current = workload.census();
            counts.add(current);
            Set<Place> grown = current.grownSince(previous);
            endlesslyGrowing.retainAll(grown);
            if (knownEndless.containsAll(grown)) {
                // Nothing grows, or only places that are known to grow for ever. More repeats would tell nothing new.
                break;
            }
            previous = current;
        }
        return new Repeats(counts, endlesslyGrowing);
    }

    /** The object counts after the very first page was swapped out and released. */
    ObjectCensus afterFirstPage() {
        return singlePageRounds.get(0).allReleased();
    }

    /** Whether this trial makes trylocks of the design fail. */
    boolean hasFailingTrylock() {
        return variant.hasFailingTrylock();
    }

    /** Whether the design has refused to save the tags of the very first page, though no trylock failed. */
    boolean refusedFirstPage() {
        return !hasFailingTrylock() && singlePageRounds.get(0).savedPages() == 0;
    }

    /** Whether the design has refused to save some page's tags in the first full round, though no trylock failed. */
    boolean ranOutOfCapacity() {
        return !hasFailingTrylock() && firstFullRound.savedPages() < PAGES;
    }

    /** Whether the place keeps an object for a page that was swapped in, until that page is unmapped. */
    boolean keepsObjectWhileResident(Place place) {
        int whileLastPageIsMapped = firstFullRound.lastPageResident().at(place);
        int afterAllAreUnmapped = firstFullRound.allReleased().at(place);
        return whileLastPageIsMapped > afterAllAreUnmapped;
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
