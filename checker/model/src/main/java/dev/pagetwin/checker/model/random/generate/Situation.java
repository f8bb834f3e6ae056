package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.random.generate.Activities.Activity;
import dev.pagetwin.checker.model.random.generate.Activities.Kind;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The table of dimensions of an {@link InterruptedRun}: what kind of folio its calls work on, and in what machine.
 *
 * @param neighbour another folio, which can take over a slot or a frame that has just been freed
 */
record Situation(
        Memory memory, Device device, TagStorage tagStorage, Tagging tagging, Place neighbour, Obstacle obstacle) {
    enum Memory {
        PRIVATE,
        SHMEM,
        LARGE_FOLIO
    }

    /** If it is dynamic, its blocks have two frames, of which one or both have held data just before. */
    enum TagStorage {
        STATIC,
        DATA_WAS_IN_FIRST_FRAME(0),
        DATA_WAS_IN_LAST_FRAME(1),
        DATA_WAS_IN_BOTH_FRAMES(0, 1);

        final List<Integer> framesWithData;

        TagStorage(Integer... framesWithData) {
            this.framesWithData = List.of(framesWithData);
        }
    }

    /**
     * Whether the folio has tags, and whether it has a neighbour with tags. An untagged one gets them if a call enables
     * them.
     */
    enum Tagging {
        TAGGED,
        UNTAGGED,
        TAGGED_BESIDE_TAGGED,
        TAGGED_BESIDE_UNTAGGED,
        UNTAGGED_BESIDE_TAGGED;

        boolean hasTags() {
            return this != UNTAGGED && this != UNTAGGED_BESIDE_TAGGED;
        }

        boolean hasNeighbour() {
            return this != TAGGED && this != UNTAGGED;
        }

        boolean neighbourHasTags() {
            return this == TAGGED_BESIDE_TAGGED || this == UNTAGGED_BESIDE_TAGGED;
        }
    }

    enum Place {
        RESIDENT,
        IN_SWAP
    }

    /** What stops many calls on the folio early. */
    enum Obstacle {
        NONE,
        PROT_NONE,
        PIN,
        PROT_NONE_AND_PIN;

        boolean hasPin() {
            return this == PIN || this == PROT_NONE_AND_PIN;
        }

        boolean hasProtNone() {
            return this == PROT_NONE || this == PROT_NONE_AND_PIN;
        }
    }

    private static final MmId FIRST = MmId.of(0);

    /** The activities that lead from a folio that was just written to a start state. */
    private static final List<Kind> HISTORY = List.of(Kind.READ, Kind.FORK, Kind.SWAP_OUT);

    /** A state, with the steps from boot to it, and the folio's activities among those. */
    record Start(Machine state, List<Op> steps, List<Kind> history) {
        private Start then(Goal goal) {
            List<Op> longer = new ArrayList<>(steps);
            return new Start(Activities.follow(goal, state, Activities.MOST_STEPS, longer), longer, history);
        }
    }

    /** A few of the rows whose machine applies. They have each pair of values that any of those has. */
    static List<Situation> covering(Predicate<Bounds> applies) {
        List<Situation> rows = new ArrayList<>();
        for (Memory memory : Memory.values()) {
            for (Device device : Device.values()) {
                for (TagStorage storage : TagStorage.values()) {
                    rows.addAll(rowsOf(memory, device, storage));
                }
            }
        }
        rows.removeIf(row -> !applies.test(row.bounds()));
        return Pairs.choose(rows, row -> row.pairs(List.of()));
    }

    /**
     * Each combination of tagging, neighbour and device for a private page, with the simplest tag storage that applies.
     */
    static List<Situation> ofPrivatePages(Predicate<Bounds> applies) {
        for (TagStorage storage : TagStorage.values()) {
            List<Situation> rows = Stream.of(Device.values())
                    .flatMap(device -> rowsOf(Memory.PRIVATE, device, storage).stream())
                    .filter(row -> row.obstacle == Obstacle.NONE && applies.test(row.bounds()))
                    .filter(row -> row.tagging.hasNeighbour() || row.neighbour == Place.RESIDENT)
                    .toList();
            if (!rows.isEmpty()) {
                return rows;
            }
        }
        return List.of();
    }

    private static List<Situation> rowsOf(Memory memory, Device device, TagStorage storage) {
        List<Situation> rows = new ArrayList<>();
        for (Tagging tagging : Tagging.values()) {
            for (Place place : Place.values()) {
                for (Obstacle obstacle : Obstacle.values()) {
                    // These runs pin only anonymous pages.
                    if (memory != Memory.SHMEM || !obstacle.hasPin()) {
                        rows.add(new Situation(memory, device, storage, tagging, place, obstacle));
                    }
                }
            }
        }
        return rows;
    }

    /**
     * The pairs of values that a run in this row tests. An obstacle would hide what the other pairs test, so with one
     * only its own count. Two combinations take paths of their own, and so count as values too.
     *
     * @param further the run's values in dimensions of its own
     */
    List<List<Object>> pairs(List<Object> further) {
        List<Object> values = new ArrayList<>(values());
        values.addAll(further);
        if (obstacle == Obstacle.PROT_NONE_AND_PIN) {
            return List.of(List.of(Obstacle.PROT_NONE, Obstacle.PIN));
        }
        if (obstacle != Obstacle.NONE) {
            return values.stream().map(value -> List.of(value, obstacle)).toList();
        }
        if (isPlain()) {
            values.add("plain on " + device);
        }
        if (tagging == Tagging.UNTAGGED && tagStorage != TagStorage.STATIC) {
            values.add("waits for tag storage once it gets tags");
        }
        List<List<Object>> pairs = new ArrayList<>();
        for (int first = 0; first < values.size(); first++) {
            for (Object second : values.subList(first + 1, values.size())) {
                pairs.add(List.of(values.get(first), second));
            }
        }
        return pairs;
    }

    /** Whether this is a private page with tags on a machine without anything else. */
    boolean isPlain() {
        return obstacle == Obstacle.NONE
                && memory == Memory.PRIVATE
                && tagStorage == TagStorage.STATIC
                && tagging == Tagging.TAGGED;
    }

    /** What decides the paths of core mm, whatever the tags are. */
    List<Object> paths() {
        return obstacle == Obstacle.NONE
                ? List.of(
                        memory,
                        device,
                        "dynamic: " + (tagStorage != TagStorage.STATIC),
                        "neighbour: " + tagging.hasNeighbour())
                : List.of();
    }

    /** The values that matter, without the obstacle. */
    private List<Object> values() {
        return tagging.hasNeighbour()
                ? List.of(memory, device, tagStorage, tagging, neighbour)
                : List.of(memory, device, tagStorage, tagging);
    }

    /**
     * The machine. It has a second process only without a neighbour, since the two together would make four times as
     * many cases.
     */
    Bounds bounds() {
        int order = memory == Memory.LARGE_FOLIO ? 1 : 0;
        int range = (tagging.hasNeighbour() ? 2 : 1) << order;
        int frames = 4 << order;
        Profile profile = device == Device.SYNC ? Activities.SYNC_DEVICE : Activities.ASYNC_DEVICE;
        Bounds bounds = new Bounds(tagging.hasNeighbour() ? 1 : 2, 2 * range, frames, 2 << order, 1, 16, 2, profile)
                .withOrder(order)
                .withOffsets(memory == Memory.SHMEM ? range : 0);
        return tagStorage == TagStorage.STATIC
                ? bounds
                : bounds.withPages(frames + 4).withRegions(List.of(new Region(0, frames, frames, 4, 2, frames / 4)));
    }

    /** The states that up to {@code length} activities on the folio reach, each with the obstacle. */
    List<Start> starts(Bounds bounds, Activities activities, int length) {
        Map<Machine, Start> starts = new LinkedHashMap<>();
        Start written = written(bounds, activities);
        starts.put(written.state(), written);
        for (int depth = 0; depth < length; depth++) {
            for (Start start : List.copyOf(starts.values())) {
                for (Kind kind : HISTORY) {
                    Start next = start.then(activities.begin(new Activity(kind, FIRST), start.state()));
                    List<Kind> history = Stream.concat(start.history().stream(), Stream.of(kind))
                            .toList();
                    starts.putIfAbsent(next.state(), new Start(next.state(), next.steps(), history));
                }
            }
        }
        Va last = Va.of(bounds.vas() / 2 - 1);
        return starts.values().stream()
                .flatMap(start -> Stream.ofNullable(obstructed(start, activities, last)))
                .toList();
    }

    /** The folio is the last of the range, and its neighbour the first. */
    private Start written(Bounds bounds, Activities activities) {
        int folioPages = 1 << bounds.order();
        int range = bounds.vas() / 2;
        boolean allHaveTags = tagging == Tagging.TAGGED || tagging == Tagging.TAGGED_BESIDE_TAGGED;
        Op mmap = activities.mmap(FIRST, allHaveTags);
        Start start = new Start(mmap.step(Machine.boot(bounds)).machine(), List.of(mmap), List.of());
        for (int page = folioPages - 1; page < range; page += folioPages) {
            Va va = Va.of(page);
            start = start.then(activities.write(FIRST, va));
            if (!allHaveTags && (page == range - 1 ? tagging.hasTags() : tagging.neighbourHasTags())) {
                start = start.then(activities.enableTags(FIRST, va)).then(activities.write(FIRST, va));
            }
        }
        return tagging.hasNeighbour() && neighbour == Place.IN_SWAP
                ? start.then(activities.begin(new Activity(Kind.SWAP_OUT, FIRST, folioPages), start.state()))
                : start;
    }

    /** Null if the page cannot be pinned in that state. */
    private @Nullable Start obstructed(Start start, Activities activities, Va va) {
        Start out = start;
        if (obstacle.hasPin()) {
            out = start.then(activities.pin(FIRST, va));
            if (out.state().equals(start.state())) {
                return null;
            }
        }
        return obstacle.hasProtNone() ? out.then(activities.forbidAccess(out.state(), FIRST, va)) : out;
    }
}
