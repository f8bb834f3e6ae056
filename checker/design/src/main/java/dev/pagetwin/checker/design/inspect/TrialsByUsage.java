package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The trials of a design, grouped by how each has used one {@link Place}. The trials may disagree: a design may free a
 * page's saved tags on a page fault, and leak them on munmap. {@link LeakRuleLearner} derives the place's
 * {@link ObjectLimit} from these groups.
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
     * <p>One case needs more than a single trial: the place keeps an object for each swap slot that was ever used. That
     * is a leak if some other trial frees those objects. It is also a leak if the field holds tags, unless the design
     * never allocates a tag buffer from the kernel: such a design models tags that are stored on the swap device
     * itself. A field that holds no tags is just a table that is indexed by slot.
     *
     * @param rerunWithOtherTags repeats the trial of a variant with other tags. If a field then has other values, the
     *     field holds tags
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
            // After a failed trylock the design may free its objects late, which distorts the counts. So keep a trial
            // with failing trylocks only if it shows a leak.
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

    /** The number of objects that exist before any page is swapped out. These are always allowed. */
    int objectsAtBoot() {
        return allTrials().get(0).atBoot().at(place);
    }

    /** The limit for the place, which some trial must have freed or leaked. */
    ObjectLimit limit() {
        int allowedObjects = has(PlaceUsage.LEAKED) ? fewestLeftByFreeingTrial() : mostLeftByAnyRound();
        boolean keepsObjectsOfResidentPages =
                freeingTrials().stream().anyMatch(trial -> trial.keepsObjectWhileResident(place));
        // A trial with failing trylocks is in a group only if it leaks.
        boolean leaksAfterFailedTrylock = allTrials().stream().anyMatch(LeakTrial::hasFailingTrylock);
        return new ObjectLimit(allowedObjects, keepsObjectsOfResidentPages, leaksAfterFailedTrylock);
    }

    /**
     * The size of the legitimate pool that a leaking place may also have. A pool leaves its objects behind in every
     * trial, whereas a leak adds objects only in some.
     */
    private int fewestLeftByFreeingTrial() {
        int atBoot = objectsAtBoot();
        return freeingTrials().stream()
                .mapToInt(trial -> trial.roundWithReusedSlots().allReleased().at(place))
                .map(objectsLeft -> Math.max(atBoot, objectsLeft))
                .min()
                .orElse(atBoot);
    }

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
