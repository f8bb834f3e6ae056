package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The setting of an {@link InterruptedRun}, which is a test that interrupts one activity on a folio with other
 * activities. A situation says what kind of folio that is, and what machine surrounds it. Each component is one
 * dimension of a table of test cases, and one situation is a <em>row</em> of that table. There are too many rows to
 * run, so {@link #coveringAllPairs} picks a few by pairwise testing: any two values of different dimensions, such as
 * shmem and a synchronous device, occur together in some picked row.
 *
 * <p>A situation also builds its machine, in {@link #bounds}. {@link RaceStartStates} builds the states of that machine
 * in which races begin.
 *
 * @param device the kind of swap device
 * @param neighbour where the neighbour is, if {@code tagging} says that there is one. The neighbour is a second folio,
 *     which can take over a slot or a frame that has just been freed
 */
record RaceSituation(
        Memory memory,
        Device device,
        TagStorage tagStorage,
        Tagging tagging,
        NeighbourPlace neighbour,
        Obstacle obstacle) {
    /** What the folio is: one private anonymous page, one shmem page, or an anonymous folio of two pages. */
    enum Memory {
        PRIVATE,
        SHMEM,
        LARGE_FOLIO
    }

    /**
     * Whether tag storage is fixed or dynamic. Dynamic tag storage may hold ordinary data while no tags need it. A
     * block of dynamic storage has two frames here, and the constant says which of them held ordinary data before the
     * block was needed for tags.
     */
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
     * Whether the folio has tags, and whether it has a neighbour with or without tags. For example,
     * {@code TAGGED_BESIDE_UNTAGGED} is a tagged folio with an untagged neighbour. An untagged folio can still get tags
     * later, from mprotect.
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

    /** Where the neighbour is. */
    enum NeighbourPlace {
        RESIDENT,
        IN_SWAP
    }

    /** A property of the folio that makes many calls on it give up early. */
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

    /**
     * Picks a few rows that together contain every possible pair of values. Only rows whose machine passes
     * {@code applies} are considered.
     */
    static List<RaceSituation> coveringAllPairs(Predicate<Bounds> applies) {
        List<RaceSituation> rows = new ArrayList<>();
        for (Memory memory : Memory.values()) {
            for (Device device : Device.values()) {
                for (TagStorage storage : TagStorage.values()) {
                    rows.addAll(rowsOf(memory, device, storage));
                }
            }
        }
        rows.removeIf(row -> !applies.test(row.bounds()));
        return PairwiseSelection.chooseCovering(rows, row -> row.testedPairs(/* further= */ List.of()));
    }

    /**
     * Lists every row for a private page without an obstacle whose machine passes {@code applies}. All rows have the
     * same {@link TagStorage}, namely the first constant for which any row passes.
     */
    static List<RaceSituation> ofPrivatePages(Predicate<Bounds> applies) {
        for (TagStorage storage : TagStorage.values()) {
            List<RaceSituation> rows = Stream.of(Device.values())
                    .flatMap(device -> rowsOf(Memory.PRIVATE, device, storage).stream())
                    .filter(row -> row.obstacle == Obstacle.NONE && applies.test(row.bounds()))
                    // Without a neighbour its place means nothing, so one of the two rows suffices.
                    .filter(row -> row.tagging.hasNeighbour() || row.neighbour == NeighbourPlace.RESIDENT)
                    .toList();
            if (!rows.isEmpty()) {
                return rows;
            }
        }
        return List.of();
    }

    /** All rows that have these three values. */
    private static List<RaceSituation> rowsOf(Memory memory, Device device, TagStorage storage) {
        List<RaceSituation> rows = new ArrayList<>();
        for (Tagging tagging : Tagging.values()) {
            for (NeighbourPlace place : NeighbourPlace.values()) {
                for (Obstacle obstacle : Obstacle.values()) {
                    // These runs pin only anonymous pages.
                    if (memory != Memory.SHMEM || !obstacle.hasPin()) {
                        rows.add(new RaceSituation(memory, device, storage, tagging, place, obstacle));
                    }
                }
            }
        }
        return rows;
    }

    /**
     * The pairs of values that a run in this row tests. A pair is a list of two, such as {@code [SHMEM, ASYNC]}, and is
     * only compared for equality.
     *
     * <p>An obstacle ends calls before most other values matter, so a row with an obstacle counts only the pairs that
     * contain the obstacle.
     *
     * @param further the values of dimensions that the caller adds to the table; they are paired like the row's own
     */
    List<List<Object>> testedPairs(List<Object> further) {
        List<Object> values = new ArrayList<>(values());
        values.addAll(further);
        // A row with both obstacles tests only one pair: the two obstacles together.
        if (obstacle == Obstacle.PROT_NONE_AND_PIN) {
            return List.of(List.of(Obstacle.PROT_NONE, Obstacle.PIN));
        }
        if (obstacle != Obstacle.NONE) {
            return values.stream().map(value -> List.of(value, obstacle)).toList();
        }
        // Two combinations of values take code paths of their own, so each must be paired with all other values. To
        // achieve that, a string stands for the combination as one more value. The text of the string does not matter.
        if (isPlain()) {
            values.add("plain on " + device);
        }
        if (tagging == Tagging.UNTAGGED && tagStorage != TagStorage.STATIC) {
            values.add("waits for tag storage once it gets tags");
        }
        return allPairsOf(values);
    }

    private static List<List<Object>> allPairsOf(List<Object> values) {
        List<List<Object>> pairs = new ArrayList<>();
        for (int first = 0; first < values.size(); first++) {
            for (Object second : values.subList(first + 1, values.size())) {
                pairs.add(List.of(values.get(first), second));
            }
        }
        return pairs;
    }

    /**
     * Whether this is the simplest situation: a private page with tags, fixed tag storage, no neighbour and no
     * obstacle.
     */
    boolean isPlain() {
        return obstacle == Obstacle.NONE
                && memory == Memory.PRIVATE
                && tagStorage == TagStorage.STATIC
                && tagging == Tagging.TAGGED;
    }

    /**
     * The values of this row that select code paths in the generic memory management code, whatever the tags are. Like
     * a pair, the list is only compared for equality. It is empty if the row has an obstacle, which cuts those paths
     * short.
     */
    List<Object> valuesThatSelectCodePaths() {
        if (obstacle != Obstacle.NONE) {
            return List.of();
        }
        boolean hasDynamicTagStorage = tagStorage != TagStorage.STATIC;
        // The labels keep the two booleans distinct from each other.
        return List.of(memory, device, "dynamic: " + hasDynamicTagStorage, "neighbour: " + tagging.hasNeighbour());
    }

    /** The values of this row without the obstacle. The neighbour's place is included only if there is a neighbour. */
    private List<Object> values() {
        return tagging.hasNeighbour()
                ? List.of(memory, device, tagStorage, tagging, neighbour)
                : List.of(memory, device, tagStorage, tagging);
    }

    /**
     * Builds the machine. It has either a neighbouring folio or a second process. Having both would make four times as
     * many cases. The <em>range</em> is the part of the address space that is mapped.
     */
    Bounds bounds() {
        int order = memory == Memory.LARGE_FOLIO ? 1 : 0;
        int folioPages = 1 << order;
        int mappedFolios = tagging.hasNeighbour() ? 2 : 1;
        int range = mappedFolios * folioPages;
        int frames = 4 * folioPages;
        Profile profile = device == Device.SYNC ? Activities.SYNC_DEVICE : Activities.ASYNC_DEVICE;
        int processes = tagging.hasNeighbour() ? 1 : 2;
        int slots = 2 * folioPages;
        // Half of the addresses stay free as the target of mremap.
        int addresses = 2 * range;
        Bounds bounds = new Bounds(
                        processes, addresses, frames, slots, /* granules= */ 1, /* tags= */ 16, /* data= */ 2, profile)
                .withOrder(order)
                .withOffsets(memory == Memory.SHMEM ? range : 0);
        if (tagStorage == TagStorage.STATIC) {
            return bounds;
        }
        int tagPages = 4;
        // The frames of tag storage follow the ordinary frames, and hold the tags of them all. The ratio is the number
        // of ordinary frames whose tags fit into one frame of storage.
        Region region = new Region(
                /* memStart= */ 0,
                frames,
                /* tagStart= */ frames,
                tagPages,
                /* blockPages= */ 2,
                /* ratio= */ frames / tagPages);
        return bounds.withPages(frames + tagPages).withRegions(List.of(region));
    }
}
