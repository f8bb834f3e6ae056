package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Decides how many Java objects may remain at one place of a design (the implementation under test) before they count
 * as leaked. A {@link Place} is a field of the design or a part of one, such as the values of a map. The evidence comes
 * from {@linkplain LeakTrial trials}. A trial has several rounds, each of which swaps pages out, unmaps them, and
 * counts the objects that are left.
 *
 * <p>The trials take different kernel paths, so they may disagree: a design may free a page's saved tags on a page
 * fault, and leak them on munmap. This class therefore groups the trials by their {@link PlaceUsage}, which says
 * whether the objects were freed, reused or leaked.
 */
final class TrialsByUsage {
    private final Place place;
    private final Map<PlaceUsage, List<LeakTrial>> groups;

    private TrialsByUsage(Place place, Map<PlaceUsage, List<LeakTrial>> groups) {
        this.place = place;
        this.groups = groups;
    }

    /**
     * Groups the trials by their usage of a place.
     *
     * @param rerunWithOtherTags repeats a trial with the same settings, but with other tags
     */
    static TrialsByUsage group(
            Place place, List<LeakTrial> trials, Function<WorkloadVariant, LeakTrial> rerunWithOtherTags) {
        ObjectPerSlotRule objectPerSlot = new ObjectPerSlotRule(place, trials, rerunWithOtherTags);
        Map<PlaceUsage, List<LeakTrial>> groups = new EnumMap<>(PlaceUsage.class);
        for (LeakTrial trial : trials) {
            PlaceUsage usage = PlaceUsage.classify(trial, place, () -> objectPerSlot.isLeak(trial));
            // Some trials make the design's trylocks fail. The design may then free its objects late, which distorts
            // the counts. So keep such a trial only if it shows a leak.
            if (usage == PlaceUsage.LEAKED || !trial.hasFailingTrylock()) {
                groups.computeIfAbsent(usage, _ -> new ArrayList<>()).add(trial);
            }
        }
        return new TrialsByUsage(place, groups);
    }

    /** Whether at least one trial has used the place in this way. */
    boolean has(PlaceUsage usage) {
        return groups.containsKey(usage);
    }

    /** Whether the design frees its objects late, so that the rounds of a trial leave different numbers behind. */
    boolean defersFrees() {
        return freeingTrials().stream()
                .anyMatch(trial -> trial.leftAfterEachRound(place).distinct().count() > 1);
    }

    /** The number of objects before any page is swapped out. The limit is never lower than this. */
    int objectsAtBoot() {
        return allTrials().get(0).atBoot().at(place);
    }

    /**
     * How many objects may remain at the place while swap is empty, and when that limit applies. Call this only if some
     * trial has freed or leaked the place's objects.
     */
    ObjectLimit limit() {
        int allowedObjects = has(PlaceUsage.LEAKED) ? poolSize() : mostLeftByAnyRound();
        boolean keepsObjectsOfResidentPages =
                freeingTrials().stream().anyMatch(trial -> trial.keepsObjectWhileResident(place));
        // A trial with failing trylocks was kept only if it leaked. So any such trial here shows that leak.
        boolean leaksAfterFailedTrylock = allTrials().stream().anyMatch(LeakTrial::hasFailingTrylock);
        return new ObjectLimit(allowedObjects, keepsObjectsOfResidentPages, leaksAfterFailedTrylock);
    }

    /**
     * The limit for a place that leaks in some trials. Besides the leaked objects, the place may hold a pool of spare
     * objects, which is allowed. A trial that frees its objects leaves only that pool behind. For example, if two such
     * trials end with 8 and 10 objects, the pool is taken to have 8.
     */
    private int poolSize() {
        int atBoot = objectsAtBoot();
        int fewestLeft = freeingTrials().stream()
                .mapToInt(this::leftAfterLastRound)
                .min()
                .orElse(atBoot);
        return Math.max(atBoot, fewestLeft);
    }

    private int leftAfterLastRound(LeakTrial trial) {
        return trial.roundWithReusedSlots().allReleased().at(place);
    }

    /** The limit for a place that never leaks: the largest count at boot or after any round of any trial. */
    private int mostLeftByAnyRound() {
        return allTrials().stream()
                .flatMapToInt(trial -> trial.leftAfterEachRound(place))
                .reduce(objectsAtBoot(), Math::max);
    }

    private List<LeakTrial> freeingTrials() {
        return groups.getOrDefault(PlaceUsage.FREED, List.of());
    }

    private List<LeakTrial> allTrials() {
        return groups.values().stream().flatMap(List::stream).toList();
    }
}
