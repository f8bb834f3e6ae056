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
 * Finds memory leaks in a user's design (the implementation under test), by counting the Java objects in its fields. A
 * design saves the memory tags of a page when the page is swapped out, and must free them when the swap slot is freed.
 *
 * <p>In a model with two swap slots, a leak looks the same as a small pool. So this class first learns, on a larger
 * machine, how many objects the design may keep. It then applies those limits to the small machines:
 *
 * <ol>
 *   <li>{@link #learn} runs many <em>trials</em> ({@link LeakTrial}). A trial has several <em>rounds</em>, and each
 *       round swaps pages out and releases them again. Each trial has another {@link Variant}, such as another pattern
 *       of tags. The trials count objects by <em>place</em>: a field, and a path below it such as "the values of this
 *       map".
 *   <li>A place that grows with the pages in swap gets a limit: the number of objects that may remain once swap is
 *       empty. Its field is then called judged.
 *   <li>During a test, {@link #check} reports each place that exceeds its limit while swap is empty.
 * </ol>
 *
 * <p>A field that keeps objects for reuse is called {@linkplain #unjudged unjudged}, since counting cannot tell whether
 * a kept object will ever be reused. The design must check such a field itself, in its {@code leakedTags}.
 */
final class LeakRule {
    private static final Comparator<Field> BY_NAME =
            Comparator.comparing(Field::getName).thenComparing(Field::toString);

    /** The types of fields that cannot hold saved tags as objects: plain values, and the kernel's services. */
    private static final Set<Class<?>> NON_CONTAINERS =
            Set.of(BitSet.class, String.class, ArchEnv.class, PageTableEnv.class, TagStorageEnv.class, Geometry.class);

    /** The number of swap slots of a trial's machine, for messages. */
    private static final int SLOTS = 2 * SwapWorkload.PAGES;

    /** The seed of the random tags in the trials. */
    private static final long TAG_SEED = 0;
    /** The seed for repeating a trial with other tags, which shows whether a field's values depend on the tags. */
    private static final long OTHER_TAG_SEED = 1;

    /**
     * The number of objects that a place may hold while swap is empty.
     *
     * @param keptWhileResident whether the design keeps a page's object after the page is swapped in again. The limit
     *     then applies only while no page is in memory
     * @param appliesAfterFailedTrylock whether the limit still applies once a trylock has failed. Normally it does not,
     *     since the design may then free its objects later. It does if a trial with failing trylocks has leaked
     */
    private record Limit(int objects, boolean keptWhileResident, boolean appliesAfterFailedTrylock) {
        boolean applies(boolean anyResident, boolean trylockHasFailed) {
            if (anyResident && keptWhileResident) {
                return false;
            }
            return !trylockHasFailed || appliesAfterFailedTrylock;
        }
    }

    private final Map<Place, Limit> limits = new HashMap<>();

    /** The fields that have a place with a limit. */
    private final Set<Field> judged = new TreeSet<>(BY_NAME);

    /**
     * The fields that keep objects for reuse, among which a leak can hide. A field can be both judged and unjudged, if
     * only some of its places have a reliable limit.
     */
    private final Set<Field> unjudged = new TreeSet<>(BY_NAME);

    /** The fields that have already leaked in a trial. */
    private final Set<Field> leaking = new TreeSet<>(BY_NAME);

    /** The design's fields whose type can hold objects. */
    private final List<Field> containers = new ArrayList<>();

    /** The places that have held an object in some trial. */
    private final Set<Place> usedPlaces = new HashSet<>();

    private LeakRule() {}

    /**
     * Learns the rule for a design.
     *
     * @param designFactory creates a new instance of the design
     * @param triesLocks whether the design uses trylocks, and so also needs trials in which they fail
     * @param failures gets a message if the design throws, or saves no page
     */
    static LeakRule learn(Supplier<ArchHooks> designFactory, boolean triesLocks, Consumer<String> failures) {
        LeakRule rule = new LeakRule();
        try {
            rule.learnFromTrials(designFactory, triesLocks, failures);
        } catch (Throwable e) {
            failures.accept("with " + SLOTS + " slots the design fails, " + Thrown.describe(Thrown.caught(e)));
        }
        return rule;
    }

    private void learnFromTrials(Supplier<ArchHooks> designFactory, boolean triesLocks, Consumer<String> failures) {
        // The places that were seen to grow for ever. The trials share this set, so that later trials can stop sooner.
        Set<Place> endless = new HashSet<>();
        List<LeakTrial> trials = new ArrayList<>();
        for (Variant variant : Variant.all(triesLocks)) {
            trials.add(LeakTrial.run(designFactory.get(), variant, TAG_SEED, endless));
        }
        if (trials.stream().anyMatch(LeakTrial::refusedFirstPage)) {
            failures.accept("with " + SLOTS + " slots the design refuses to save the first page, "
                    + "so leaks cannot be judged");
        }
        ObjectGraph.fields(designFactory.get().getClass()).stream()
                .filter(LeakRule::canHoldObjects)
                .forEach(containers::add);
        trials.forEach(trial -> usedPlaces.addAll(trial.usedPlaces()));

        // A trial seldom needs to be repeated with other tags, so each repeat runs only on demand.
        Map<Variant, LeakTrial> reruns = new HashMap<>();
        Function<Variant, LeakTrial> withOtherTags = variant -> reruns.computeIfAbsent(
                variant, key -> LeakTrial.run(designFactory.get(), variant, OTHER_TAG_SEED, endless));
        for (Place place : placesToClassify(trials)) {
            addLimit(place, groupByUse(place, trials, withOtherTags));
        }

        // A design may also have its own allocator, with a fixed number of cells. It leaks cells without any change in
        // the number of objects, so its fields are unjudged. A design can be full if it has refused to save a page.
        boolean canBeFull = trials.stream().anyMatch(LeakTrial::wasFull);
        for (Place place : FixedPools.of(designFactory, canBeFull)) {
            if (!limits.containsKey(place)) {
                unjudged.add(place.field());
            }
        }
    }

    /** Whether a swap slot is in use, or a folio is isolated for reclaim or migration. */
    private static boolean mayNeedSavedTags(Kernel kernel) {
        return kernel.tagAccess().anyNonPresent();
    }

    private static boolean canHoldObjects(Field field) {
        Class<?> type = field.getType();
        // For an array, look at the type of its elements.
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
            // oldSlots() is the trial's last large round, and swapped() holds its counts with all pages in swap.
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
     * Groups the trials by what the design did with the objects at a place: it has freed them ({@code FREED}), kept
     * them for reuse ({@code REUSED}), lost them ({@code LEAKED}), or never needed more of them ({@code BOUNDED}).
     *
     * <p>A single trial cannot classify a place that keeps an object for each slot that was ever used. The first of
     * these rules that applies decides:
     *
     * <ol>
     *   <li>If another trial frees those objects, then keeping them is a leak.
     *   <li>If the design never allocates a tag buffer from the kernel, there is no leak. The place then stands for
     *       tags that are stored on the swap device itself.
     *   <li>If the field holds no tags, there is no leak. The place is just a table that is indexed by slot.
     *   <li>Otherwise it is a leak.
     * </ol>
     *
     * @param withOtherTags gives the trial of a variant with other tags. If a field has other values in that trial, the
     *     field holds tags
     */
    private static Map<Use, List<LeakTrial>> groupByUse(
            Place place, List<LeakTrial> trials, Function<Variant, LeakTrial> withOtherTags) {
        boolean allocates = trials.stream().anyMatch(LeakTrial::allocated);
        boolean isEverFreed = trials.stream()
                .anyMatch(trial -> trial.classify(place, /* slotEntriesLeak= */ () -> false) == Use.FREED);
        Map<Use, List<LeakTrial>> trialsByUse = new HashMap<>();
        for (LeakTrial trial : trials) {
            BooleanSupplier holdsTags = () -> trial.differsIn(place.field(), withOtherTags.apply(trial.variant()));
            BooleanSupplier slotEntriesLeak = () -> isEverFreed || (allocates && holdsTags.getAsBoolean());
            Use use = trial.classify(place, slotEntriesLeak);
            // In a trial with busy locks, trylocks are made to fail. The design may then free its objects late, which
            // distorts the counts. So keep such a trial only if it shows a leak.
            if (use == Use.LEAKED || !trial.hasBusyLocks()) {
                trialsByUse.computeIfAbsent(use, key -> new ArrayList<>()).add(trial);
            }
        }
        return trialsByUse;
    }

    /** Gives a place its limit, or marks its field as unjudged if the trials show no reliable limit. */
    private void addLimit(Place place, Map<Use, List<LeakTrial>> trialsByUse) {
        List<LeakTrial> freeingTrials = trialsByUse.getOrDefault(Use.FREED, List.of());
        boolean leaks = trialsByUse.containsKey(Use.LEAKED);
        if (!leaks) {
            // If the rounds leave different numbers of objects behind, the design defers its frees. The trials then
            // show that the number is bounded, but they give no limit that is sure to hold for every kernel path.
            boolean defersFrees = freeingTrials.stream()
                    .anyMatch(
                            trial -> trial.leftAfterEachRound(place).distinct().count() > 1);
            if (trialsByUse.containsKey(Use.REUSED) || defersFrees) {
                unjudged.add(place.field());
                return;
            }
            if (freeingTrials.isEmpty()) {
                // The place does not grow with swap, so it needs no limit.
                return;
            }
        }

        List<LeakTrial> trials =
                trialsByUse.values().stream().flatMap(List::stream).toList();
        // The objects that exist before any page is swapped out are always allowed.
        int atBoot = trials.get(0).boot().at(place);
        int allowed;
        if (leaks) {
            // The place leaks in some trials, but it may also have a legitimate pool. A pool leaves its objects behind
            // in every trial that frees, whereas a leak adds objects only in some. So allow the smallest number that
            // any freeing trial has left behind.
            allowed = freeingTrials.stream()
                    .mapToInt(trial ->
                            Math.max(atBoot, trial.oldSlots().released().at(place)))
                    .min()
                    .orElse(atBoot);
            leaking.add(place.field());
        } else {
            // Nothing leaks, so allow the largest number that any round has left behind.
            allowed = trials.stream()
                    .flatMapToInt(trial -> trial.leftAfterEachRound(place))
                    .reduce(atBoot, Math::max);
        }
        boolean keptWhileResident = freeingTrials.stream().anyMatch(trial -> trial.keepsObjectWhileResident(place));
        // groupByUse has kept a trial with busy locks only if that trial leaks.
        boolean leaksWhenBusy = trials.stream().anyMatch(LeakTrial::hasBusyLocks);
        limits.put(place, new Limit(allowed, keptWhileResident, leaksWhenBusy));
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
        if (judged.isEmpty() || mayNeedSavedTags(kernel)) {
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
                // Name the leaked entries, as in "saved[3], saved[7]".
                report.accept(FieldPaths.entriesAt(design, field, exceeded));
            }
        }
    }

    /**
     * Returns the fields with unexplained objects. These objects remain after all pages are gone, and lie at a place
     * that no trial has used. Such places exist because the trials skip some kernel paths, for example the paths for
     * large folios. It is then unknown whether the objects are leaked or will be reused.
     */
    List<Field> leftOver(Object design, Kernel kernel) {
        if (mayNeedSavedTags(kernel) || kernel.tagAccess().anyResident()) {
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

    /** The fields that have leaked in a trial. */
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
