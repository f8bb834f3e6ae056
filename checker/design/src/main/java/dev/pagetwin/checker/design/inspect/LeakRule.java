package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Census;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Contents;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Round;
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
import java.util.IntSummaryStatistics;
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
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which objects of a design have leaked. In a model with two slots, a leak and a pool look the same. So the
 * design first runs each {@link SwapWorkload}, which shows the places that hold an object for every page in swap, and
 * how many stay there for reuse. Whenever swap is empty, such a place may hold no more than that. A field that keeps
 * anything for reuse is {@link #unjudged}, since what it keeps may be a leak.
 */
final class LeakRule {
    private static final int PAGES = SwapWorkload.PAGES;

    /** A place that still grows after this many equal rounds, or 4,096 pages, is taken to grow for ever. */
    private static final int REPEATS = 16;

    private static final Comparator<Field> BY_NAME =
            Comparator.comparing(Field::getName).thenComparing(Field::toString);

    /** How one workload uses a place. */
    private enum Use {
        /** The place's size does not follow the number of pages. */
        BOUNDED,
        /** The place gets more objects with more pages in swap, and gives them up afterwards. */
        FREED,
        /** The place keeps objects for later pages, as a pool, a free list, a batch or a table. */
        REUSED,
        /** The place gets an object for each page, and neither frees nor reuses it. */
        LEAKED
    }

    /**
     * The number of objects that a place may hold while swap is empty.
     *
     * @param whileResident whether a page may also keep its object while it is in memory
     * @param afterBusyLock whether the limit also holds once a trylock has failed. A design may then have put frees
     *     off, unless the workloads show that it gives them up
     */
    private record Limit(int objects, boolean whileResident, boolean afterBusyLock) {}

    /**
     * The rounds of one workload.
     *
     * @param singles rounds of one page, which show whether frees are deferred
     * @param newSlots the round after {@code first}, with other addresses and slots
     * @param oldSlots the last round, with yet other addresses and the slots of {@code first}
     * @param repeats what is left after the last round, and after each repeat of it for as long as anything grows
     * @param endless the places that grow for ever
     * @param contents what the design holds after {@code newSlots}
     */
    private record Trial(
            Variant variant,
            Census boot,
            List<Round> singles,
            Round first,
            Round newSlots,
            Round oldSlots,
            List<Census> repeats,
            Set<Place> endless,
            Map<Place, Contents> contents,
            boolean allocated) {
        /**
         * @param knownEndless the places that grow for ever in other trials, and need only one repeat. Gets this
         *     trial's too
         */
        static Trial run(ArchHooks design, Variant variant, long seed, Set<Place> knownEndless) {
            SwapWorkload workload = new SwapWorkload(design, variant, PAGES, seed);
            Census boot = workload.census();
            List<Round> singles = IntStream.range(0, PAGES / 8)
                    .mapToObj(i -> workload.round(i, i, 1))
                    .toList();
            Round first = workload.round(0, 0, PAGES);
            Round newSlots = workload.round(PAGES, PAGES, PAGES);
            Map<Place, Contents> contents = workload.contents();
            Round oldSlots = workload.round(2 * PAGES, 0, PAGES);

            List<Census> repeats = new ArrayList<>(List.of(oldSlots.released()));
            Set<Place> growing = oldSlots.released().grownSince(newSlots.released());
            Set<Place> endless = new HashSet<>(growing);
            boolean isOpen = !growing.isEmpty();
            while (isOpen && repeats.size() <= REPEATS) {
                workload.uncountedRound(2 * PAGES, 0, PAGES);
                Census after = workload.census();
                growing = after.grownSince(repeats.get(repeats.size() - 1));
                repeats.add(after);
                endless.retainAll(growing);
                isOpen = !knownEndless.containsAll(growing);
            }
            knownEndless.addAll(endless);
            return new Trial(
                    variant,
                    boot,
                    singles,
                    first,
                    newSlots,
                    oldSlots,
                    repeats,
                    endless,
                    contents,
                    workload.hasAllocated());
        }

        /** Whether the store has refused a page, though no allocation or trylock failed. */
        boolean wasFull() {
            return !hasBusyLocks() && first.saved() < PAGES;
        }

        /** The most objects that a place has with many pages in swap. */
        int mostInSwap(Place place) {
            return Math.max(first.swapped().at(place), newSlots.swapped().at(place));
        }

        boolean hasBusyLocks() {
            return variant.busyLock() > 0;
        }

        /** The growth of a place in each repeat of the last round. */
        IntSummaryStatistics growth(Place place) {
            return IntStream.range(1, repeats.size())
                    .map(i -> repeats.get(i).at(place) - repeats.get(i - 1).at(place))
                    .summaryStatistics();
        }

        Stream<Census> censuses() {
            Stream<Census> ofRounds = Stream.concat(singles.stream(), Stream.of(first, newSlots, oldSlots))
                    .flatMap(round -> Stream.of(round.swapped(), round.resident(), round.released()));
            return Stream.concat(Stream.of(boot), ofRounds);
        }

        /** The objects at a place after each round. */
        IntStream left(Place place) {
            return Stream.concat(singles.stream(), Stream.of(first, newSlots, oldSlots))
                    .mapToInt(round -> round.released().at(place));
        }
    }

    private final Map<Place, Limit> limits = new HashMap<>();
    private final Set<Field> judged = new TreeSet<>(BY_NAME);
    private final Set<Field> unjudged = new TreeSet<>(BY_NAME);
    private final Set<Field> leaking = new TreeSet<>(BY_NAME);
    private final List<Field> containers = new ArrayList<>();

    /** The places that have held an object in some workload. */
    private final Set<Place> used = new HashSet<>();

    private LeakRule() {}

    /**
     * Runs the workloads on new instances of a design. If it throws or saves no page, {@code failures} gets a line on
     * that.
     */
    static LeakRule learn(Supplier<ArchHooks> designs, boolean triesLocks, Consumer<String> failures) {
        LeakRule rule = new LeakRule();
        try {
            Set<Place> endless = new HashSet<>();
            List<Trial> trials = Variant.all(triesLocks).stream()
                    .map(variant -> Trial.run(designs.get(), variant, 0, endless))
                    .toList();
            if (trials.stream()
                    .anyMatch(trial ->
                            !trial.hasBusyLocks() && trial.singles().get(0).saved() == 0)) {
                failures.accept("with " + 2 * PAGES + " slots the design refuses to save the first page, "
                        + "so leaks cannot be judged");
            }
            boolean allocates = trials.stream().anyMatch(Trial::allocated);
            Map<Variant, Trial> reruns = new HashMap<>();
            Function<Trial, Trial> withOtherTags = trial ->
                    reruns.computeIfAbsent(trial.variant(), variant -> Trial.run(designs.get(), variant, 1, endless));
            ObjectGraph.fields(designs.get().getClass()).stream()
                    .filter(LeakRule::canHoldObjects)
                    .forEach(rule.containers::add);
            Set<Place> places = new HashSet<>();
            for (Trial trial : trials) {
                trial.censuses()
                        .forEach(census -> rule.used.addAll(census.objects().keySet()));
                places.addAll(trial.oldSlots().swapped().objects().keySet());
                // A place that is empty with many pages in swap has reused all that it kept. But a free list that was
                // filled in advance can lose an entry.
                Census idle = trial.singles().get(0).released();
                idle.objects().keySet().stream()
                        .filter(place -> idle.at(place) > 1)
                        .forEach(places::add);
            }
            for (Place place : places) {
                boolean freed = trials.stream().anyMatch(trial -> use(trial, place, () -> false) == Use.FREED);
                // Memory for each slot is a table if it has no tags, and the swap device if it was never allocated.
                rule.add(
                        place,
                        trials.stream()
                                .collect(Collectors.groupingBy(trial -> use(
                                        trial,
                                        place,
                                        () -> freed
                                                || allocates
                                                        && holdsTags(
                                                                place.field(), trial, withOtherTags.apply(trial))))));
            }
            for (Place place : FixedPools.of(designs, trials.stream().anyMatch(Trial::wasFull))) {
                if (!rule.limits.containsKey(place)) {
                    rule.unjudged.add(place.field());
                }
            }
        } catch (Throwable e) {
            failures.accept("with " + 2 * PAGES + " slots the design fails, " + Thrown.describe(Thrown.caught(e)));
        }
        return rule;
    }

    private static boolean canHoldObjects(Field field) {
        Class<?> type = field.getType();
        Class<?> element = Objects.requireNonNullElse(type.getComponentType(), type);
        return !element.isPrimitive()
                && !Set.of(
                                BitSet.class,
                                String.class,
                                ArchEnv.class,
                                PageTableEnv.class,
                                TagStorageEnv.class,
                                Geometry.class)
                        .contains(type);
    }

    private static Use use(Trial trial, Place place, BooleanSupplier slotEntriesLeak) {
        int boot = trial.boot().at(place);
        // A design may create its tables at the first save, once it knows the size of the machine.
        int afterOnePage = trial.singles().get(0).released().at(place);
        int afterFirst = trial.first().released().at(place);
        int afterNewSlots = trial.newSlots().released().at(place);
        IntSummaryStatistics growth = trial.growth(place);
        if (trial.endless().contains(place)) {
            return Use.LEAKED;
        }
        if (growth.getMin() < 0
                || growth.getMax() > 0
                || trial.oldSlots().released().at(place) < afterNewSlots) {
            // A batch was freed, or a cache became full.
            return Use.REUSED;
        }
        int inSwap = trial.first().swapped().at(place);
        boolean freesOnlySome = isOneForEach(inSwap - boot, trial.first())
                && boot < afterFirst
                && afterFirst < inSwap
                && afterFirst < afterNewSlots;
        boolean storeStaysFull = trial.oldSlots().saved() == 0 && afterNewSlots > boot && afterOnePage < afterNewSlots;
        if (storeStaysFull
                || freesOnlySome
                || isOneForEach(trial.oldSlots().released().at(place) - afterNewSlots, trial.oldSlots())) {
            return Use.LEAKED;
        }
        if (isOneForEach(afterNewSlots - afterFirst, trial.newSlots())) {
            return slotEntriesLeak.getAsBoolean() ? Use.LEAKED : Use.REUSED;
        }
        if (isOneForEach(trial.first().swapped().at(place) - afterFirst, trial.first())) {
            return Use.FREED;
        }
        boolean isFreeList = inSwap < afterOnePage;
        if (isFreeList || isOneForEach(afterFirst - afterOnePage, trial.first())) {
            return Use.REUSED;
        }
        // Several pages may share an object, such as a group of slots. The first round of all may create other things.
        int withOnePage = trial.singles().get(1).swapped().at(place);
        if (trial.mostInSwap(place) > withOnePage) {
            return afterNewSlots <= afterOnePage ? Use.FREED : Use.REUSED;
        }
        return Use.BOUNDED;
    }

    /** Some pages of a round have equal tags or fit a cache, and need no object of their own. */
    private static boolean isOneForEach(int objects, Round round) {
        return objects > round.saved() * 3 / 4;
    }

    private static boolean holdsTags(Field field, Trial trial, Trial withOtherTags) {
        return trial.contents().keySet().stream()
                .filter(place -> place.field().equals(field))
                .anyMatch(place -> !Objects.equals(
                        trial.contents().get(place), withOtherTags.contents().get(place)));
    }

    private void add(Place place, Map<Use, List<Trial>> uses) {
        // With busy locks, only a leak says anything about a place.
        uses.forEach((use, trials) -> trials.removeIf(trial -> trial.hasBusyLocks() && use != Use.LEAKED));
        uses.values().removeIf(List::isEmpty);
        List<Trial> freeing = uses.getOrDefault(Use.FREED, List.of());
        boolean leaks = uses.containsKey(Use.LEAKED);
        if (freeing.isEmpty() && !leaks) {
            if (uses.containsKey(Use.REUSED)) {
                unjudged.add(place.field());
            }
            return;
        }
        List<Trial> allTrials = uses.values().stream().flatMap(List::stream).toList();
        int boot = allTrials.get(0).boot().at(place);
        int left;
        if (leaks) {
            // The leak may also leave a few objects in other trials. A pool would be there in all that free.
            left = freeing.stream()
                    .mapToInt(
                            trial -> Math.max(boot, trial.oldSlots().released().at(place)))
                    .min()
                    .orElse(boot);
            leaking.add(place.field());
        } else if (uses.containsKey(Use.REUSED)
                || freeing.stream()
                        .anyMatch(trial -> trial.left(place).distinct().count() > 1)) {
            // Frees are deferred. The workloads show that there is a bound, but not the bound on every path.
            unjudged.add(place.field());
            return;
        } else {
            left = allTrials.stream().flatMapToInt(trial -> trial.left(place)).reduce(boot, Math::max);
        }
        boolean whileResident = freeing.stream()
                .anyMatch(trial -> trial.first().resident().at(place)
                        > trial.first().released().at(place));
        boolean leaksWhenBusy = allTrials.stream().anyMatch(Trial::hasBusyLocks);
        limits.put(place, new Limit(left, whileResident, leaksWhenBusy));
        judged.add(place.field());
        if (left > boot) {
            unjudged.add(place.field());
        }
    }

    /** Reports each field of the design that holds leaked objects now. */
    void check(Object design, Kernel kernel, boolean hasBeenBusy, Consumer<String> report) {
        if (judged.isEmpty() || kernel.tagAccess().anyNonPresent()) {
            return;
        }
        // The workloads have one process and one device, and each may have a pool.
        int pools = kernel.geometry().mms() * kernel.geometry().devices();
        boolean anyResident = kernel.tagAccess().anyResident();
        for (Field field : judged) {
            Map<Place, Integer> objects = ObjectGraph.count(design, field);
            List<Place> exceeded = new ArrayList<>();
            limits.forEach((place, limit) -> {
                if (objects.getOrDefault(place, 0) > pools * limit.objects()
                        && !(anyResident && limit.whileResident())
                        && (!hasBeenBusy || limit.afterBusyLock())) {
                    exceeded.add(place);
                }
            });
            if (!exceeded.isEmpty()) {
                report.accept(FieldPaths.entriesAt(design, field, exceeded));
            }
        }
    }

    /**
     * The fields that keep objects though all pages are gone, at a place that no workload has used. The workloads skip
     * some paths, such as those for large folios, and so cannot tell whether such objects are ever reused.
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

    /** One object outside a container may be a buffer that was created at its first use. */
    private boolean isUnexplained(Place place, int objects) {
        return !used.contains(place) && (objects > 1 || place.isInContainer());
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
