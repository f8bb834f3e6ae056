package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Learns the {@link LeakRule} of a design (the implementation under test): how many Java objects may remain in its
 * fields once swap is empty. On the small machines of a test, with a few swap slots, a leak looks the same as a small
 * pool. So the limits are learnt beforehand, on a machine with hundreds of slots:
 *
 * <ol>
 *   <li>Run a {@link LeakTrial} for each {@link WorkloadVariant}, a combination of settings such as the pattern of the
 *       tags. A trial swaps many pages out and frees them again. Meanwhile it counts the design's objects by {@link
 *       Place}, such as "the values of the map in the field {@code saved}".
 *   <li>For each place that grows with the pages in swap, and is no pool, limit the objects that may remain there.
 *   <li>Note the fields in which counting objects cannot reveal every leak, such as pools and the design's own
 *       allocators.
 * </ol>
 */
final class LeakRuleLearner {
    private static final Comparator<Field> BY_NAME =
            Comparator.comparing(Field::getName).thenComparing(Field::toString);

    /** Fields of these types cannot hold saved tags as objects. They are plain values, or parts of the kernel. */
    private static final Set<Class<?>> NON_CONTAINERS =
            Set.of(BitSet.class, String.class, ArchEnv.class, PageTableEnv.class, TagStorageEnv.class, Geometry.class);

    /** The number of swap slots of a trial's machine, for messages. */
    private static final int SLOTS = 2 * SwapWorkload.PAGES;

    /** The seed of the random tags in the trials. */
    private static final long TAG_SEED = 0;

    /** The seed for repeating a trial with other tags, which shows whether a field's values depend on the tags. */
    private static final long OTHER_TAG_SEED = 1;

    private final Supplier<ArchHooks> designFactory;

    /**
     * The places that were seen to grow for ever. A trial repeats its workload to find out whether a place stops
     * growing. The trials share this set, so that later trials need not wait for these places again.
     */
    private final Set<Place> endlesslyGrowing = new HashSet<>();

    /** The trials that were repeated with {@link #OTHER_TAG_SEED}. A repeat is seldom needed, and runs on demand. */
    private final Map<WorkloadVariant, LeakTrial> trialsWithOtherTags = new HashMap<>();

    // The results so far, which become the components of the LeakRule.
    private final Map<Place, ObjectLimit> limits = new HashMap<>();

    /** The fields to which the places in {@link #limits} belong. */
    private final Set<Field> fieldsWithLimits = new TreeSet<>(BY_NAME);

    /** The fields in which counting objects cannot reveal every leak. */
    private final Set<Field> fieldsThatCanHideLeaks = new TreeSet<>(BY_NAME);

    /** The fields that have already leaked objects in a trial. */
    private final Set<Field> fieldsLeakingInTrials = new TreeSet<>(BY_NAME);

    /** The design's fields whose types let them hold objects, whether or not a trial has used them. */
    private final List<Field> containerFields = new ArrayList<>();

    private final Set<Place> placesUsedInTrials = new HashSet<>();

    private LeakRuleLearner(Supplier<ArchHooks> designFactory) {
        this.designFactory = designFactory;
    }

    /**
     * Learns the rule for a design. If the design throws, the rule has only what was learnt until then.
     *
     * @param designFactory creates a new instance of the design
     * @param triesLocks whether the design uses trylocks, and so also needs trials in which they fail
     * @param failures gets a message if the design throws, or refuses to save the tags of the very first page
     */
    static LeakRule learn(Supplier<ArchHooks> designFactory, boolean triesLocks, Consumer<String> failures) {
        LeakRuleLearner learner = new LeakRuleLearner(designFactory);
        try {
            learner.learnFrom(learner.runTrials(triesLocks, failures));
        } catch (Throwable e) {
            failures.accept("with " + SLOTS + " slots the design fails, "
                    + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        }
        return new LeakRule(
                learner.limits,
                learner.fieldsWithLimits,
                learner.fieldsThatCanHideLeaks,
                learner.fieldsLeakingInTrials,
                learner.containerFields,
                learner.placesUsedInTrials);
    }

    private List<LeakTrial> runTrials(boolean triesLocks, Consumer<String> failures) {
        List<LeakTrial> trials = new ArrayList<>();
        for (WorkloadVariant variant : WorkloadVariant.all(triesLocks)) {
            trials.add(LeakTrial.run(designFactory.get(), variant, TAG_SEED, endlesslyGrowing));
        }
        if (trials.stream().anyMatch(LeakTrial::refusedFirstPage)) {
            failures.accept("with " + SLOTS + " slots the design refuses to save the first page, "
                    + "so leaks cannot be judged");
        }
        return trials;
    }

    private void learnFrom(List<LeakTrial> trials) {
        for (Field field : ReflectedClasses.fields(designFactory.get().getClass())) {
            if (canHoldObjects(field)) {
                containerFields.add(field);
            }
        }
        trials.forEach(trial -> placesUsedInTrials.addAll(trial.usedPlaces()));
        for (Place place : placesThatCouldLeak(trials)) {
            learnPlace(place, TrialsByUsage.group(place, trials, this::rerunWithOtherTags));
        }
        noteOwnAllocators(trials);
    }

    private static boolean canHoldObjects(Field field) {
        Class<?> type = field.getType();
        // Primitives and arrays of primitives hold no objects. Any other array does, even a String[].
        Class<?> element = Objects.requireNonNullElse(type.getComponentType(), type);
        return !element.isPrimitive() && !NON_CONTAINERS.contains(type);
    }

    /** The places that hold objects while many pages are in swap, and the places that may be free lists. */
    private static Set<Place> placesThatCouldLeak(List<LeakTrial> trials) {
        Set<Place> places = new HashSet<>();
        for (LeakTrial trial : trials) {
            // A trial has several rounds of swap-out and release. This late round reuses the slots of an earlier round.
            ObjectCensus withManyPagesInSwap = trial.roundWithReusedSlots().allInSwap();
            places.addAll(withManyPagesInSwap.objects().keySet());
            // Also find free lists that are filled in advance, since the design may forget to return an object to them.
            // Many pages may drain such a list, so the count above misses it. After one page, it still has several
            // objects.
            ObjectCensus afterFirstPage = trial.afterFirstPage();
            for (Place place : afterFirstPage.objects().keySet()) {
                if (afterFirstPage.at(place) > 1) {
                    places.add(place);
                }
            }
        }
        return places;
    }

    private LeakTrial rerunWithOtherTags(WorkloadVariant variant) {
        return trialsWithOtherTags.computeIfAbsent(
                variant, key -> LeakTrial.run(designFactory.get(), variant, OTHER_TAG_SEED, endlesslyGrowing));
    }

    /**
     * Decides whether a place gets a limit. The trials show what the place does with the objects of released pages:
     *
     * <ul>
     *   <li>{@code LEAKED}: it neither frees nor reuses them. It gets a limit, so that tests report the leak.
     *   <li>{@code REUSED}: it keeps them for later pages, as a pool does. It gets no limit.
     *   <li>{@code FREED}: it gives them up. It gets a limit, unless it frees them late ({@code defersFrees}).
     * </ul>
     *
     * <p>If the trials disagree, the first of these that applies wins. A place that does not grow with the pages in
     * swap needs no limit.
     */
    private void learnPlace(Place place, TrialsByUsage trials) {
        boolean isEverLeaked = trials.has(PlaceUsage.LEAKED);
        boolean isEverReused = trials.has(PlaceUsage.REUSED);
        boolean isEverFreed = trials.has(PlaceUsage.FREED);
        if (isEverLeaked) {
            fieldsLeakingInTrials.add(place.field());
            addLimit(place, trials);
        } else if (isEverReused || trials.defersFrees()) {
            // Objects may rightly remain here. Their number is bounded, but other workloads may leave more of them.
            fieldsThatCanHideLeaks.add(place.field());
        } else if (isEverFreed) {
            addLimit(place, trials);
        }
    }

    private void addLimit(Place place, TrialsByUsage trials) {
        ObjectLimit limit = trials.limit();
        limits.put(place, limit);
        fieldsWithLimits.add(place.field());
        if (limit.allowedObjects() > trials.objectsAtBoot()) {
            // The limit allows objects that were created after boot. One of those could be leaked unnoticed.
            fieldsThatCanHideLeaks.add(place.field());
        }
    }

    /**
     * Notes the fields in which the design runs an allocator of its own, such as a slab with a bitmap. Such an
     * allocator can leak its memory without any change in the number of Java objects.
     */
    private void noteOwnAllocators(List<LeakTrial> trials) {
        // Whether the design has ever had no room for a page's tags.
        boolean hasLimitedCapacity = trials.stream().anyMatch(LeakTrial::ranOutOfCapacity);
        for (Place place : OwnAllocatorFinder.findPlaces(designFactory, hasLimitedCapacity)) {
            if (!limits.containsKey(place)) {
                fieldsThatCanHideLeaks.add(place.field());
            }
        }
    }
}
