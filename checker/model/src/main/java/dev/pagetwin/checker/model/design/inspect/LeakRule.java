package dev.pagetwin.checker.model.design.inspect;

import dev.pagetwin.checker.model.design.inspect.ObjectGraph.Place;
import dev.pagetwin.checker.model.design.inspect.SwapWorkload.Census;
import dev.pagetwin.checker.model.design.inspect.SwapWorkload.Round;
import dev.pagetwin.checker.model.design.inspect.SwapWorkload.Variant;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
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
 * Decides which objects of a design have leaked. In a model with two slots, a leak and a pool look the same. So the design first runs each
 * {@link SwapWorkload}, which shows the places that hold an object for every page in swap, and how many stay there for reuse.
 * Whenever swap is empty, such a place may hold no more than that.
 */
final class LeakRule {
    private static final int PAGES = SwapWorkload.PAGES;

    /** A place that still grows after this many equal rounds, or 4,096 pages, is taken to grow for ever. */
    private static final int REPEATS = 16;

    /** How one workload uses a place. */
    private enum Use {
        /** The place's size does not follow the number of pages. */
        BOUNDED,
        /** The place gets an object for each page in swap, and gives it up afterwards. */
        FREED,
        /** The place gets an object for each page, and keeps it for the next page or as a table's entry. */
        REUSED,
        /** The place gets an object for each page, and neither frees nor reuses it. */
        LEAKED
    }

    /**
     * The number of objects that a place may hold while swap is empty.
     *
     * @param whileResident whether a page may also keep its object while it is in memory
     * @param afterBusyLock whether the limit also holds once a trylock has failed. A design may then have put frees off, unless the workloads show that it gives them up
     */
    private record Limit(int objects, boolean whileResident, boolean afterBusyLock) {}

    /**
     * The rounds of one workload.
     *
     * @param singles rounds of one page, which show whether frees are deferred
     * @param newSlots the round after {@code first}, with other addresses and slots
     * @param oldSlots the last round, with yet other addresses and the slots of {@code first}
     * @param repeats what is left after the last round, and after each repeat of it for as long as anything grows
     */
    private record Trial(
            Variant variant,
            Census boot,
            List<Round> singles,
            Round first,
            Round newSlots,
            Round oldSlots,
            List<Census> repeats,
            boolean allocated) {
        static Trial run(ArchHooks design, Variant variant, long seed) {
            SwapWorkload workload = new SwapWorkload(design, variant, PAGES, seed);
            Census boot = workload.census();
            List<Round> singles = IntStream.range(0, PAGES / 8)
                    .mapToObj(i -> workload.round(i, i, 1))
                    .toList();
            Round first = workload.round(0, 0, PAGES);
            Round newSlots = workload.round(PAGES, PAGES, PAGES);
            Round oldSlots = workload.round(2 * PAGES, 0, PAGES);
            List<Census> repeats = new ArrayList<>(List.of(oldSlots.released()));
            Census previous = newSlots.released();
            while (repeats.size() <= REPEATS && repeats.get(repeats.size() - 1).exceeds(previous)) {
                previous = repeats.get(repeats.size() - 1);
                repeats.add(workload.round(2 * PAGES, 0, PAGES).released());
            }
            return new Trial(variant, boot, singles, first, newSlots, oldSlots, repeats, workload.hasAllocated());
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

        /** The objects at a place after each round. */
        IntStream left(Place place) {
            return Stream.concat(singles.stream(), Stream.of(first, newSlots, oldSlots))
                    .mapToInt(round -> round.released().at(place));
        }
    }

    private final Map<Place, Limit> limits = new HashMap<>();
    private final Set<Field> judged =
            new TreeSet<>(Comparator.comparing(Field::getName).thenComparing(Field::toString));
    private final Set<String> reused = new TreeSet<>();
    private final List<Field> containers = new ArrayList<>();
    private String whyNothingIsJudged = "the design holds no object for each page in swap";

    private LeakRule() {}

    /** Runs the workloads on new instances of a design. If it throws, {@code failures} gets a line on that. */
    static LeakRule learn(Supplier<ArchHooks> designs, boolean triesLocks, Consumer<String> failures) {
        LeakRule rule = new LeakRule();
        try {
            List<Trial> trials = Variant.all(triesLocks).stream()
                    .map(variant -> Trial.run(designs.get(), variant, 0))
                    .toList();
            boolean allocates = trials.stream().anyMatch(Trial::allocated);
            Map<Variant, Trial> reruns = new HashMap<>();
            Function<Trial, Trial> withOtherTags =
                    trial -> reruns.computeIfAbsent(trial.variant(), variant -> Trial.run(designs.get(), variant, 1));
            ObjectGraph.fields(designs.get().getClass()).stream()
                    .filter(LeakRule::canHoldObjects)
                    .forEach(rule.containers::add);
            Set<Place> places = new HashSet<>();
            trials.forEach(
                    trial -> places.addAll(trial.oldSlots().swapped().objects().keySet()));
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
        } catch (Throwable e) {
            rule.whyNothingIsJudged = "the design fails with many pages in swap";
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
        int afterFirst = trial.first().released().at(place);
        int afterNewSlots = trial.newSlots().released().at(place);
        IntSummaryStatistics growth = trial.growth(place);
        if (growth.getCount() == REPEATS && growth.getMin() > 0) {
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
        boolean storeStaysFull = trial.oldSlots().saved() == 0
                && afterNewSlots > boot
                && trial.singles().get(0).released().at(place) < afterNewSlots;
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
        return isOneForEach(afterFirst - boot, trial.first()) ? Use.REUSED : Use.BOUNDED;
    }

    /** Some pages of a round have equal tags or fit a cache, and need no object of their own. */
    private static boolean isOneForEach(int objects, Round round) {
        return objects > round.saved() * 3 / 4;
    }

    private static boolean holdsTags(Field field, Trial trial, Trial withOtherTags) {
        return !Objects.equals(
                trial.newSlots().released().hashes().get(field),
                withOtherTags.newSlots().released().hashes().get(field));
    }

    private void add(Place place, Map<Use, List<Trial>> uses) {
        // With busy locks, only a leak says anything about a place.
        uses.forEach((use, trials) -> trials.removeIf(trial -> trial.hasBusyLocks() && use != Use.LEAKED));
        uses.values().removeIf(List::isEmpty);
        List<Trial> freeing = uses.getOrDefault(Use.FREED, List.of());
        if (freeing.isEmpty() && !uses.containsKey(Use.LEAKED)) {
            if (uses.containsKey(Use.REUSED)) {
                reused.add(place.field().getName());
            }
            return;
        }
        List<Trial> allTrials = uses.values().stream().flatMap(List::stream).toList();
        int boot = allTrials.get(0).boot().at(place);
        int left = (uses.containsKey(Use.LEAKED) ? freeing : allTrials)
                .stream().flatMapToInt(trial -> trial.left(place)).reduce(boot, Math::max);
        boolean varies = uses.containsKey(Use.REUSED)
                || freeing.stream()
                        .anyMatch(trial -> trial.left(place).distinct().count() > 1);
        if (varies && !uses.containsKey(Use.LEAKED)) {
            // Frees are deferred. The workloads show that there is a bound, but not the bound on every path.
            reused.add(place.field().getName());
            return;
        }
        boolean whileResident = freeing.stream()
                .anyMatch(trial -> trial.first().resident().at(place)
                        > trial.first().released().at(place));
        boolean leaksWhenBusy = allTrials.stream().anyMatch(Trial::hasBusyLocks);
        limits.put(place, new Limit(left, whileResident, leaksWhenBusy));
        judged.add(place.field());
        if (left > boot) {
            reused.add(place.field().getName());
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
            Map<Place, Integer> objects = new HashMap<>();
            ObjectGraph.walk(design, field, (place, object) -> objects.merge(place, 1, Integer::sum));
            List<Place> leaking = new ArrayList<>();
            limits.forEach((place, limit) -> {
                if (objects.getOrDefault(place, 0) > pools * limit.objects()
                        && !(anyResident && limit.whileResident())
                        && (!hasBeenBusy || limit.afterBusyLock())) {
                    leaking.add(place);
                }
            });
            if (!leaking.isEmpty()) {
                report.accept(FieldPaths.entriesAt(design, field, leaking));
            }
        }
    }

    /** Says where leaks are judged, and where they cannot be. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!judged.isEmpty()) {
            notes.add("leaks were looked for in these fields: "
                    + judged.stream().map(Field::getName).collect(Collectors.joining(", ")));
        }
        notes.addAll(reservations());
        List<String> unused = containers.stream()
                .filter(field -> !judged.contains(field))
                .map(Field::getName)
                .filter(name -> !reused.contains(name))
                .toList();
        if (!unused.isEmpty()) {
            notes.add("leaks cannot be judged in these fields, which do not grow with swap: "
                    + String.join(", ", unused));
        }
        return notes;
    }

    /** The notes on where saved tags could leak unnoticed. */
    List<String> reservations() {
        if (!reused.isEmpty()) {
            return List.of("leaks cannot be judged in what these fields keep as a pool, batch, table or swap device: "
                    + String.join(", ", reused));
        }
        return judged.isEmpty()
                ? List.of("leaks cannot be judged, except by the design's leakedTags: " + whyNothingIsJudged)
                : List.of();
    }
}
