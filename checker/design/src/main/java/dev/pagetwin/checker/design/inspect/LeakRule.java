package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.LeakTrial.Use;
import dev.pagetwin.checker.design.inspect.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Variant;
import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds saved tags that a user's design (the implementation under test) has leaked, by counting the Java objects in its
 * fields.
 *
 * <p>In a model with two swap slots, a leak looks the same as a small pool. So this class first learns, on a larger
 * machine, how many objects the design may keep. It then applies those limits to the small machines:
 *
 * <ol>
 *   <li>{@link #learn} runs a {@link LeakTrial} for each variant of the {@link SwapWorkload}. The trials count objects
 *       by {@link Place}: a field, and a path below it such as "the values of this map".
 *   <li>A place that grows with the pages in swap gets a limit: the number of objects that may remain once swap is
 *       empty. Its field is then called judged.
 *   <li>During a test, {@link #check} reports each place that exceeds its limit while swap is empty.
 * </ol>
 *
 * <p>A field that keeps objects for reuse is {@link #unjudged}, since what it keeps may be a leak. The design must
 * check such a field itself, in its {@code leakedTags}.
 */
final class LeakRule {
    private static final Comparator<Field> BY_NAME =
            Comparator.comparing(Field::getName).thenComparing(Field::toString);

    /** The types of fields that cannot hold saved tags as objects: plain values, and the kernel's services. */
    private static final Set<Class<?>> NON_CONTAINERS =
            Set.of(BitSet.class, String.class, ArchEnv.class, PageTableEnv.class, TagStorageEnv.class, Geometry.class);

    /** The number of swap slots of a trial's machine, for messages. */
    private static final int SLOTS = 2 * SwapWorkload.PAGES;

    private static final long TAG_SEED = 0;
    private static final long OTHER_TAG_SEED = 1;

    /**
     * The number of objects that a place may hold while swap is empty.
     *
     * @param whileResident whether a page may also keep its object while it is in memory. The limit then applies only
     *     while no page is in memory
     * @param afterBusyLock whether the limit also applies once a trylock has failed. After a failed trylock a design
     *     may defer its frees. So this is true only if the trials show that the design never makes those frees later
     */
    private record Limit(int objects, boolean whileResident, boolean afterBusyLock) {
        boolean applies(boolean anyResident, boolean trylockHasFailed) {
            if (anyResident && whileResident) {
                return false;
            }
            return !trylockHasFailed || afterBusyLock;
        }
    }

    private final Map<Place, Limit> limits = new HashMap<>();

    /** The fields that have a place with a limit. */
    private final Set<Field> judged = new TreeSet<>(BY_NAME);

    /**
     * The fields that keep objects for reuse, among which a leak can hide. A field can be in both sets, if only some of
     * its places have a reliable limit.
     */
    private final Set<Field> unjudged = new TreeSet<>(BY_NAME);

    private final Set<Field> leaking = new TreeSet<>(BY_NAME);

    /** The design's fields whose type can hold objects. */
    private final List<Field> containers = new ArrayList<>();

    /** The places that have held an object in some trial. */
    private final Set<Place> usedPlaces = new HashSet<>();

    private LeakRule() {}

    /**
     * Learns the rule for a design.
     *
     * @param designs creates a new instance of the design
     * @param triesLocks whether the design uses trylocks, and so also needs trials in which they fail
     * @param failures gets a message if the design throws, or saves no page
     */
    static LeakRule learn(Supplier<ArchHooks> designs, boolean triesLocks, Consumer<String> failures) {
        LeakRule rule = new LeakRule();
        try {
            rule.learnFromTrials(designs, triesLocks, failures);
        } catch (Throwable e) {
            failures.accept("with " + SLOTS + " slots the design fails, " + Thrown.describe(Thrown.caught(e)));
        }
        return rule;
    }

    private void learnFromTrials(Supplier<ArchHooks> designs, boolean triesLocks, Consumer<String> failures) {
        Set<Place> endless = new HashSet<>();
        List<LeakTrial> trials = new ArrayList<>();
        for (Variant variant : Variant.all(triesLocks)) {
            trials.add(LeakTrial.run(designs.get(), variant, TAG_SEED, endless));
        }
        if (trials.stream().anyMatch(LeakTrial::refusedFirstPage)) {
            failures.accept("with " + SLOTS + " slots the design refuses to save the first page, "
                    + "so leaks cannot be judged");
        }
        ObjectGraph.fields(designs.get().getClass()).stream()
                .filter(LeakRule::canHoldObjects)
                .forEach(containers::add);
        trials.forEach(trial -> usedPlaces.addAll(trial.usedPlaces()));

        // Few designs need a trial to be repeated with other tags, so that happens on demand.
        Map<Variant, LeakTrial> reruns = new HashMap<>();
        Function<Variant, LeakTrial> withOtherTags = variant ->
                reruns.computeIfAbsent(variant, key -> LeakTrial.run(designs.get(), variant, OTHER_TAG_SEED, endless));
        for (Place place : placesToClassify(trials)) {
            addLimit(place, groupByUse(place, trials, withOtherTags));
        }

        boolean canBeFull = trials.stream().anyMatch(LeakTrial::wasFull);
        for (Place place : FixedPools.of(designs, canBeFull)) {
            if (!limits.containsKey(place)) {
                unjudged.add(place.field());
            }
        }
    }

    private static boolean canHoldObjects(Field field) {
        Class<?> type = field.getType();
        Class<?> element = Objects.requireNonNullElse(type.getComponentType(), type);
        return !element.isPrimitive() && !NON_CONTAINERS.contains(type);
    }

    /**
     * The places that could leak. A place qualifies if it holds objects while many pages are in swap. It also qualifies
     * if it holds several objects after the first page was released, since it may be a free list that was filled in
     * advance and can lose an entry.
     */
    private static Set<Place> placesToClassify(List<LeakTrial> trials) {
        Set<Place> places = new HashSet<>();
        for (LeakTrial trial : trials) {
            places.addAll(trial.oldSlots().swapped().objects().keySet());
            trial.afterFirstPage().objects().forEach((place, objects) -> {
                if (objects > 1) {
                    places.add(place);
                }
            });
        }
        return places;
    }

    /**
     * Groups the trials by how they have used a place.
     *
     * <p>One case needs more than one trial: a place that keeps an object for each slot that was ever used. That is a
     * leak if another trial frees those objects, or if the field holds tags and the design allocates tag buffers. If
     * the field holds no tags, the place is just a table that is indexed by slot. If the design allocates no buffers,
     * the place models tags that are stored on the swap device itself.
     *
     * @param withOtherTags gives the trial of a variant with other tags. If a field has other values in that trial, the
     *     field holds tags
     */
    private static Map<Use, List<LeakTrial>> groupByUse(
            Place place, List<LeakTrial> trials, Function<Variant, LeakTrial> withOtherTags) {
        boolean allocates = trials.stream().anyMatch(LeakTrial::allocated);
        boolean isEverFreed = trials.stream().anyMatch(trial -> trial.classify(place, /* slotEntriesLeak= */ () -> false) == Use.FREED);
        Map<Use, List<LeakTrial>> trialsByUse = new HashMap<>();
        for (LeakTrial trial : trials) {
            BooleanSupplier holdsTags = () -> trial.differsIn(place.field(), withOtherTags.apply(trial.variant()));
            Use use = trial.classify(place, () -> isEverFreed || (allocates && holdsTags.getAsBoolean()));
            // A trial in which trylocks fail (busy locks) counts only if it leaks, since the design may then defer its
            // frees.
            if (use == Use.LEAKED || !trial.hasBusyLocks()) {
                trialsByUse.computeIfAbsent(use, key -> new ArrayList<>()).add(trial);
            }
        }
        return trialsByUse;
    }

    /** Gives a place its limit, or marks its field as unjudged if the trials show no reliable limit. */
    private void addLimit(Place place, Map<Use, List<LeakTrial>> trialsByUse) {
        List<LeakTrial> freeing = trialsByUse.getOrDefault(Use.FREED, List.of());
        boolean leaks = trialsByUse.containsKey(Use.LEAKED);
        if (!leaks) {
            // If the rounds leave different numbers of objects behind, the design defers its frees. The trials then
            // show that the number is bounded, but they give no limit that is sure to hold for every kernel path.
            boolean defersFrees = freeing.stream()
                    .anyMatch(
                            trial -> trial.leftAfterEachRound(place).distinct().count() > 1);
            if (trialsByUse.containsKey(Use.REUSED) || defersFrees) {
                unjudged.add(place.field());
                return;
            }
            if (freeing.isEmpty()) {
                // The place does not grow with swap, so it needs no limit.
                return;
            }
        }

        List<LeakTrial> trials =
                trialsByUse.values().stream().flatMap(List::stream).toList();
        int atBoot = trials.get(0).boot().at(place);
        int allowed;
        if (leaks) {
            // The leak may leave a few objects behind even in the trials that free their objects. A real pool would
            // show in all of these trials, so the smallest count is the size of the pool.
            allowed = freeing.stream()
                    .mapToInt(trial ->
                            Math.max(atBoot, trial.oldSlots().released().at(place)))
                    .min()
                    .orElse(atBoot);
            leaking.add(place.field());
        } else {
            allowed = trials.stream()
                    .flatMapToInt(trial -> trial.leftAfterEachRound(place))
                    .reduce(atBoot, Math::max);
        }
        boolean whileResident = freeing.stream().anyMatch(trial -> trial.keepsObjectWhileResident(place));
        boolean leaksWhenBusy = trials.stream().anyMatch(LeakTrial::hasBusyLocks);
        limits.put(place, new Limit(allowed, whileResident, leaksWhenBusy));
        judged.add(place.field());
        if (allowed > atBoot) {
            // A leak of up to this many objects would go unnoticed.
            unjudged.add(place.field());
        }
    }

    /**
     * Reports each field of the design that holds leaked objects now. Does nothing while a swap slot is in use or a
     * folio is isolated, since the design may then still need its saved tags.
     *
     * @param trylockHasFailed whether a trylock of the design has failed in this run
     */
    void check(Object design, Kernel kernel, boolean trylockHasFailed, Consumer<String> report) {
        if (judged.isEmpty() || kernel.tagAccess().anyNonPresent()) {
            return;
        }
        // The limits were learnt with one process and one swap device. A design may have a pool for each combination of
        // a process and a device, so the limits are multiplied.
        int pools = kernel.geometry().mms() * kernel.geometry().devices();
        boolean anyResident = kernel.tagAccess().anyResident();
        for (Field field : judged) {
            Map<Place, Integer> objects = ObjectGraph.count(design, field);
            List<Place> exceeded = new ArrayList<>();
            limits.forEach((place, limit) -> {
                if (limit.applies(anyResident, trylockHasFailed)
                        && objects.getOrDefault(place, 0) > pools * limit.objects()) {
                    exceeded.add(place);
                }
            });
            if (!exceeded.isEmpty()) {
                report.accept(FieldPaths.entriesAt(design, field, exceeded));
            }
        }
    }

    /**
     * Returns the fields with unexplained objects. These objects remain after all pages are gone, and lie at a place
     * that no trial has used. The trials skip some kernel paths, for example for large folios. So they cannot tell
     * whether the objects are leaked or will be reused.
     */
    List<Field> leftOver(Object design, Kernel kernel) {
        if (kernel.tagAccess().anyNonPresent() || kernel.tagAccess().anyResident()) {
            return List.of();
        }
        return containers.stream()
                .filter(field -> ObjectGraph.count(design, field).entrySet().stream()
                        .anyMatch(count -> isUnexplained(count.getKey(), count.getValue())))
                .toList();
    }

    /**
     * Whether no trial accounts for these objects. A single object outside any collection is accepted, since it may be
     * a scratch buffer that was created at its first use.
     */
    private boolean isUnexplained(Place place, int objects) {
        return !usedPlaces.contains(place) && (objects > 1 || place.isInContainer());
    }

    /** The fields in which a leak can hide from {@link #check}. */
    Set<Field> unjudged() {
        return unjudged;
    }

    /** The fields that have leaked in a workload. */
    Set<Field> leaking() {
        return leaking;
    }

    /** Says where leaks are looked for, and which fields have nothing to leak. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!judged.isEmpty()) {
            notes.add("leaks were looked for in these fields: " + names(judged));
        }
        List<Field> unused = containers.stream()
                .filter(field -> !judged.contains(field) && !unjudged.contains(field))
                .toList();
        if (!unused.isEmpty()) {
            notes.add("no leaks were looked for in these fields, which do not grow with swap: " + names(unused));
        }
        return notes;
    }

    static String names(Collection<Field> fields) {
        return fields.stream().map(Field::getName).collect(Collectors.joining(", "));
    }
}
