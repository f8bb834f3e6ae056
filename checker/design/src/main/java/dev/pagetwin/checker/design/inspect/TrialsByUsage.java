package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Combines what all trials of a design have shown about one place, to decide how many Java objects may remain there
 * before they count as leaked. A {@link Place} is a field of the design or a part of one, such as the values of a map.
 * A {@linkplain LeakTrial trial} has several rounds, each of which swaps pages out, unmaps them, and counts the objects
 * that are left.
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
     * <p>A single trial cannot judge a place that keeps an object for each swap slot that was ever used. The first of
     * these rules that applies decides:
     *
     * <ol>
     *   <li>If some other trial frees those objects, it is a leak.
     *   <li>If the design never allocates memory for tags from the kernel, it is no leak. Such a design models tags
     *       that are stored on the swap device itself.
     *   <li>If the field holds tags, it is a leak.
     *   <li>Otherwise it is no leak, but just a table that is indexed by slot.
     * </ol>
     *
     * @param rerunWithOtherTags repeats a trial with the same settings, but with other tags. If a field then has other
     *     values, the field holds tags
     */
    static TrialsByUsage group(
            Place place, List<LeakTrial> trials, Function<WorkloadVariant, LeakTrial> rerunWithOtherTags) {
        boolean allocatesTagBuffers = trials.stream().anyMatch(LeakTrial::hasAllocatedTagBuffer);
        boolean isEverFreed = trials.stream().anyMatch(trial -> frees(trial, place));
        Map<PlaceUsage, List<LeakTrial>> groups = new HashMap<>();
        for (LeakTrial trial : trials) {
            BooleanSupplier holdsTags = () -> trial.differsIn(place.field(), rerunWithOtherTags.apply(trial.variant()));
            BooleanSupplier isObjectPerSlotALeak =
                    () -> isEverFreed || (allocatesTagBuffers && holdsTags.getAsBoolean());
            PlaceUsage usage = PlaceUsage.classify(trial, place, isObjectPerSlotALeak);
            // Some trials make the design's trylocks fail. The design may then free its objects late, which distorts
            // the counts. So keep such a trial only if it shows a leak.
            if (usage == PlaceUsage.LEAKED || !trial.hasFailingTrylock()) {
                groups.computeIfAbsent(usage, key -> new ArrayList<>()).add(trial);
            }
        }
        return new TrialsByUsage(place, groups);
    }

    private static boolean frees(LeakTrial trial, Place place) {
        return PlaceUsage.classify(trial, place, /* isObjectPerSlotALeak= */ () -> false) == PlaceUsage.FREED;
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
        int allowedObjects = has(PlaceUsage.LEAKED) ? fewestLeftByFreeingTrial() : mostLeftByAnyRound();
        boolean keepsObjectsOfResidentPages =
                freeingTrials().stream().anyMatch(trial -> trial.keepsObjectWhileResident(place));
        // A trial with failing trylocks was kept only if it leaked. So any such trial here shows that leak.
        boolean leaksAfterFailedTrylock = allTrials().stream().anyMatch(LeakTrial::hasFailingTrylock);
        return new ObjectLimit(allowedObjects, keepsObjectsOfResidentPages, leaksAfterFailedTrylock);
    }

    /**
     * The limit for a place that leaks in some trials. The design may also keep a pool there, which is allowed. The
     * trials that free their objects leave only that pool behind, so their smallest count is taken as the pool's size.
     */
    private int fewestLeftByFreeingTrial() {
        int atBoot = objectsAtBoot();
        return freeingTrials().stream()
                .mapToInt(trial -> trial.roundWithReusedSlots().allReleased().at(place))
                .map(objectsLeft -> Math.max(atBoot, objectsLeft))
                .min()
                .orElse(atBoot);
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
