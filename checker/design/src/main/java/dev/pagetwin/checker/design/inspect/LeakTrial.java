package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Census;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Round;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Variant;
import dev.pagetwin.impl.arch.ArchHooks;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * One run of a {@link SwapWorkload} on a new instance of a design, with the object counts that it has produced.
 * {@link #classify} tells from those counts how the design (the implementation under test) uses a {@link Place}, which
 * is a field with a path below it. A {@link Census} holds the number of objects at each place at one moment.
 * {@link LeakRule} combines the answers of many trials.
 *
 * <p>A design saves the memory tags of each page that is swapped out, and should free them when the page is released. A
 * {@link Round} swaps pages out and releases them again. Its {@code swapped()} is the census with all pages in swap,
 * its {@code released()} is the census at its end, and its {@code saved()} is the number of pages that the design has
 * accepted. A trial runs these rounds, in this order:
 *
 * <ol>
 *   <li>{@code singles}: some rounds of one page each, which show whether the design defers its frees;
 *   <li>{@code first}: a round of many pages;
 *   <li>{@code newSlots}: the same with other addresses and other slots;
 *   <li>{@code oldSlots}: the same with yet other addresses, and the slots of {@code first};
 *   <li>repeats of {@code oldSlots}, for as long as any place keeps growing.
 * </ol>
 *
 * @param variant the settings of the workload, such as the pattern of the tags
 * @param boot the object counts before the first round
 * @param repeats the object counts after {@code oldSlots}, and after each repeat of it
 * @param endless the places that grew in {@code oldSlots} and in every repeat, and so are taken to grow for ever
 * @param contents the values that the design held after {@code newSlots}
 * @param allocated whether the design has asked the kernel for a tag buffer, which is memory for saved tags
 */
record LeakTrial(
        Variant variant,
        Census boot,
        List<Round> singles,
        Round first,
        Round newSlots,
        Round oldSlots,
        List<Census> repeats,
        Set<Place> endless,
        Map<Place, PlaceContents> contents,
        boolean allocated) {
    private static final int PAGES = SwapWorkload.PAGES;
    private static final int SINGLE_PAGE_ROUNDS = PAGES / 8;

    /** A place that still grows after this many repeats, or 4,096 pages, is taken to grow for ever. */
    private static final int MAX_REPEATS = 16;

    /** How a design uses a place in one trial. */
    enum Use {
        /** The number of objects does not depend on the number of pages. */
        BOUNDED,

        /** The place gets more objects with more pages in swap, and gives them up afterwards. */
        FREED,

        /** The place keeps objects for later pages, as a pool, a free list, a batch or a table does. */
        REUSED,

        /** The place gets an object for each page, and neither frees nor reuses it. */
        LEAKED
    }

    /**
     * Runs a trial.
     *
     * @param seed the seed of the pages' tags
     * @param knownEndless the places that grew for ever in earlier trials. To save time, they get only one repeat. This
     *     trial adds its own endless places to the set
     */
    static LeakTrial run(ArchHooks design, Variant variant, long seed, Set<Place> knownEndless) {
        SwapWorkload workload = new SwapWorkload(design, variant, PAGES, seed);
        Census boot = workload.census();
        List<Round> singles = new ArrayList<>();
        for (int page = 0; page < SINGLE_PAGE_ROUNDS; page++) {
            singles.add(workload.round(/* firstVa= */ page, /* firstSlot= */ page, /* pages= */ 1));
        }
        Round first = workload.round(/* firstVa= */ 0, /* firstSlot= */ 0, PAGES);
        Round newSlots = workload.round(/* firstVa= */ PAGES, /* firstSlot= */ PAGES, PAGES);
        Map<Place, PlaceContents> contents = workload.contents();
        Round oldSlots = workload.round(/* firstVa= */ 2 * PAGES, /* firstSlot= */ 0, PAGES);

        List<Census> repeats = new ArrayList<>(List.of(oldSlots.released()));
        // A pool or a cache stops growing at some point, and a leak does not. So repeat the last round while a place
        // grows, unless that place is already known to grow for ever.
        Set<Place> growing = oldSlots.released().grownSince(newSlots.released());
        Set<Place> endless = new HashSet<>(growing);
        boolean needsRepeat = !growing.isEmpty();
        while (needsRepeat && repeats.size() <= MAX_REPEATS) {
            workload.uncountedRound(/* firstVa= */ 2 * PAGES, /* firstSlot= */ 0, PAGES);
            Census after = workload.census();
            growing = after.grownSince(repeats.get(repeats.size() - 1));
            repeats.add(after);
            endless.retainAll(growing);
            needsRepeat = !knownEndless.containsAll(growing);
        }
        knownEndless.addAll(endless);
        return new LeakTrial(
                variant, boot, singles, first, newSlots, oldSlots, repeats, endless, contents, workload.hasAllocated());
    }

    /**
     * Decides how the design has used a place. The first rule that applies gives the answer.
     *
     * @param slotEntriesLeak decides the case of a place that keeps one object for each slot that was ever used, and
     *     returns true if that is a leak. The counts of a single trial cannot tell such a leak from a table that is
     *     indexed by slot
     */
    Use classify(Place place, BooleanSupplier slotEntriesLeak) {
        int atBoot = boot.at(place);
        // The count after a single page is a second baseline, since a design may create its tables only when it saves
        // the first page.
        int afterOnePage = afterFirstPage().at(place);
        int inSwap = first.swapped().at(place);
        int afterFirst = first.released().at(place);
        int afterNewSlots = newSlots.released().at(place);
        int afterOldSlots = oldSlots.released().at(place);

        if (endless.contains(place)) {
            return Use.LEAKED;
        }
        if (changesDuringRepeats(place) || afterOldSlots < afterNewSlots) {
            // The count has fallen, or has stopped growing. The design has freed a batch, or its cache has become full.
            return Use.REUSED;
        }

        // Three signs of a leak. First, the place gives back only some of its objects, and the rest pile up.
        boolean freesOnlySome = isOnePerPage(inSwap - atBoot, first)
                && atBoot < afterFirst
                && afterFirst < inSwap
                && afterFirst < afterNewSlots;
        // Second, the design refuses every page although swap is empty, so its storage must be full of tags that it has
        // not freed.
        boolean storeStaysFull = oldSlots.saved() == 0 && afterNewSlots > atBoot && afterOnePage < afterNewSlots;
        // Third, the place grows even when the slots are reused and only the addresses are new.
        boolean growsWithNewAddresses = isOnePerPage(afterOldSlots - afterNewSlots, oldSlots);
        if (storeStaysFull || freesOnlySome || growsWithNewAddresses) {
            return Use.LEAKED;
        }

        boolean growsWithNewSlots = isOnePerPage(afterNewSlots - afterFirst, newSlots);
        if (growsWithNewSlots) {
            return slotEntriesLeak.getAsBoolean() ? Use.LEAKED : Use.REUSED;
        }
        boolean freesOnePerPage = isOnePerPage(inSwap - afterFirst, first);
        if (freesOnePerPage) {
            return Use.FREED;
        }
        // A free list shrinks as pages are swapped out. A pool keeps its objects after the pages are released.
        boolean isFreeList = inSwap < afterOnePage;
        boolean isPool = isOnePerPage(afterFirst - afterOnePage, first);
        if (isFreeList || isPool) {
            return Use.REUSED;
        }

        // Several pages may share an object, for example an object for each group of slots. So compare the count for
        // many pages in swap with the count for a single page. The count for a single page comes from the second
        // single-page round, since the design may create other objects in the very first round.
        int withOnePage = singles.get(1).swapped().at(place);
        int withManyPages = Math.max(inSwap, newSlots.swapped().at(place));
        if (withManyPages > withOnePage) {
            // The place grows with the pages. It frees its objects if the count falls back to the baseline.
            return afterNewSlots <= afterOnePage ? Use.FREED : Use.REUSED;
        }
        return Use.BOUNDED;
    }

    /**
     * Whether there is about one object for each page that a round has saved. Three quarters are enough, since some
     * pages have equal tags or fit into a cache, and need no object of their own.
     */
    private static boolean isOnePerPage(int objects, Round round) {
        return objects > round.saved() * 3 / 4;
    }

    private boolean changesDuringRepeats(Place place) {
        int beforeRepeats = repeats.get(0).at(place);
        return repeats.stream().anyMatch(census -> census.at(place) != beforeRepeats);
    }

    /** The object counts after the very first page was swapped out and released. */
    Census afterFirstPage() {
        return singles.get(0).released();
    }

    /** Whether this trial makes trylocks of the design fail. */
    boolean hasBusyLocks() {
        return variant.hasBusyLock();
    }

    /** Whether the design has refused to save the very first page, though no trylock failed. */
    boolean refusedFirstPage() {
        return !hasBusyLocks() && singles.get(0).saved() == 0;
    }

    /** Whether the design has refused some page of the first large round, though no trylock failed. */
    boolean wasFull() {
        return !hasBusyLocks() && first.saved() < PAGES;
    }

    /** Whether the place keeps an object for a page that was swapped in, until that page is unmapped. */
    boolean keepsObjectWhileResident(Place place) {
        return first.resident().at(place) > first.released().at(place);
    }

    /** Whether a field holds different values in this trial and in the other trial. */
    boolean differsIn(Field field, LeakTrial other) {
        return contents.keySet().stream()
                .filter(place -> place.field().equals(field))
                .anyMatch(place -> !Objects.equals(contents.get(place), other.contents.get(place)));
    }

    /** The places that have held an object at boot, or at any count during the rounds. */
    Set<Place> usedPlaces() {
        Set<Place> places = new HashSet<>(boot.objects().keySet());
        for (Round round : rounds()) {
            places.addAll(round.swapped().objects().keySet());
            places.addAll(round.resident().objects().keySet());
            places.addAll(round.released().objects().keySet());
        }
        return places;
    }

    /** The number of objects that remain at a place after each round. */
    IntStream leftAfterEachRound(Place place) {
        return rounds().stream().mapToInt(round -> round.released().at(place));
    }

    private List<Round> rounds() {
        List<Round> rounds = new ArrayList<>(singles);
        rounds.addAll(List.of(first, newSlots, oldSlots));
        return rounds;
    }
}
