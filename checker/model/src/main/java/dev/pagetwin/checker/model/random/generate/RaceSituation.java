package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Describes the folio and the machine for one race test ({@link InterruptedRun}). Such a test interrupts one activity
 * on the folio, such as a swap-out, with other activities.
 *
 * <p>Each component of this record is a parameter of the test. There are too many situations to run them all, so
 * {@link #coveringAllPairs} picks a few by pairwise testing: any two values of different parameters, such as shmem and
 * a synchronous device, occur together in some picked situation. A situation with an {@link Obstacle} counts only for
 * the pairs that include the obstacle.
 *
 * <p>A situation also builds its machine, in {@link #bounds}. {@link RaceStartStates} builds the states of that machine
 * in which races begin.
 *
 * @param device the kind of swap device
 * @param neighbourPlace where the neighbour is, if {@code tagging} says that there is one. The neighbour is a second
 *     folio, which can take over a slot or a frame that has just been freed
 */
record RaceSituation(
        Memory memory,
        Device device,
        TagStorage tagStorage,
        Tagging tagging,
        NeighbourPlace neighbourPlace,
        Obstacle obstacle) {
    /** What the folio is: one private anonymous page, one shmem page, or an anonymous folio of two pages. */
    enum Memory {
        PRIVATE,
        SHMEM,
        LARGE_FOLIO
    }

    /**
     * Whether the memory for tags is static (reserved for good) or dynamic. Dynamic tag storage may hold ordinary data
     * while no tags need it. The kernel reserves it in blocks, which have two frames here. The three dynamic
     * constants differ in which of the two frames held data before.
     */
    enum TagStorage {
        STATIC,
        DATA_WAS_IN_FIRST_FRAME(0),
        DATA_WAS_IN_LAST_FRAME(1),
        DATA_WAS_IN_BOTH_FRAMES(0, 1);

        /** The indexes of those frames within their block. */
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

    /** A property of the folio that makes many system calls and kernel activities give up early. */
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

    // ---- listing situations

    /**
     * Picks a few situations that together contain every possible pair of values.
     *
     * @param isSupported whether the implementation under test supports a machine. Other machines are left out
     */
    static List<RaceSituation> coveringAllPairs(Predicate<Bounds> isSupported) {
        List<RaceSituation> situations = new ArrayList<>();
        for (Memory memory : Memory.values()) {
            for (Device device : Device.values()) {
                for (TagStorage storage : TagStorage.values()) {
                    situations.addAll(allWith(memory, device, storage));
                }
            }
        }
        // Duplicates can stay in the list. A duplicate covers no pair beyond its original, so it is never chosen.
        situations.removeIf(situation -> !isSupported.test(situation.bounds()));
        return PairwiseSelection.chooseCovering(
                situations, situation -> situation.coverage().testedPairs(/* furtherValues= */ List.of()));
    }

    /**
     * Lists the supported situations of a private page without an obstacle. Uses only one kind of {@link TagStorage}:
     * the first kind that is supported.
     */
    static List<RaceSituation> ofPrivatePages(Predicate<Bounds> isSupported) {
        for (TagStorage storage : TagStorage.values()) {
            List<RaceSituation> situations = new ArrayList<>();
            for (Device device : Device.values()) {
                situations.addAll(allWith(Memory.PRIVATE, device, storage));
            }
            situations.removeIf(situation -> situation.hasObstacle() || !isSupported.test(situation.bounds()));
            situations.removeIf(RaceSituation::isDuplicate);
            if (!situations.isEmpty()) {
                return situations;
            }
        }
        return List.of();
    }

    /** All situations that have these three values. */
    private static List<RaceSituation> allWith(Memory memory, Device device, TagStorage storage) {
        List<RaceSituation> situations = new ArrayList<>();
        for (Tagging tagging : Tagging.values()) {
            for (NeighbourPlace place : NeighbourPlace.values()) {
                for (Obstacle obstacle : Obstacle.values()) {
                    // The race tests pin only anonymous pages.
                    if (memory != Memory.SHMEM || !obstacle.hasPin()) {
                        situations.add(new RaceSituation(memory, device, storage, tagging, place, obstacle));
                    }
                }
            }
        }
        return situations;
    }

    /** Without a neighbour its place means nothing, and the IN_SWAP situation only repeats the RESIDENT one. */
    private boolean isDuplicate() {
        return !tagging.hasNeighbour() && neighbourPlace == NeighbourPlace.IN_SWAP;
    }

    private boolean hasObstacle() {
        return obstacle != Obstacle.NONE;
    }

    /** Whether this is the simplest situation: a tagged private page, static tag storage, no neighbour, no obstacle. */
    boolean isPlain() {
        return !hasObstacle()
                && memory == Memory.PRIVATE
                && tagStorage == TagStorage.STATIC
                && tagging == Tagging.TAGGED;
    }

    Coverage coverage() {
        return new Coverage(this);
    }

    // ---- the machine

    /**
     * Builds the machine. It has either a neighbouring folio or a second process. Having both would give four times as
     * many ways to interrupt an activity.
     */
    Bounds bounds() {
        int order = memory == Memory.LARGE_FOLIO ? 1 : 0;
        int folioPages = 1 << order;
        int mappedFolios = tagging.hasNeighbour() ? 2 : 1;
        int mappedPages = mappedFolios * folioPages;
        int frames = 4 * folioPages;
        Profile profile = device == Device.SYNC ? Activities.SYNC_DEVICE : Activities.ASYNC_DEVICE;
        int processes = tagging.hasNeighbour() ? 1 : 2;
        int slots = 2 * folioPages;
        // Half of the addresses stay free as the target of mremap.
        int addresses = 2 * mappedPages;
        int shmemFilePages = memory == Memory.SHMEM ? mappedPages : 0;
        // A page has one tag granule, which holds one of 16 tags. The page's data is one of 2 values.
        Bounds bounds = new Bounds(
                        processes, addresses, frames, slots, /* granules= */ 1, /* tags= */ 16, /* data= */ 2, profile)
                .withOrder(order)
                .withOffsets(shmemFilePages);
        return tagStorage == TagStorage.STATIC ? bounds : withDynamicTagStorage(bounds, frames);
    }

    private static Bounds withDynamicTagStorage(Bounds bounds, int frames) {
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

    /** Lists what a test of a situation covers, so that pairwise testing can choose the tests that add most. */
    record Coverage(RaceSituation situation) {
        /**
         * The pairs of values that the test covers. A pair is a list such as {@code [SHMEM, ASYNC]}.
         *
         * @param furtherValues the test's parameters besides the situation, such as the activity that is interrupted
         */
        List<List<Object>> testedPairs(List<Object> furtherValues) {
            Obstacle obstacle = situation.obstacle();
            if (obstacle == Obstacle.PROT_NONE_AND_PIN) {
                // Each obstacle is tested on its own too, so only their combination is new.
                return List.of(List.of(Obstacle.PROT_NONE, Obstacle.PIN));
            }
            List<Object> values = valuesExceptObstacle();
            values.addAll(furtherValues);
            if (situation.hasObstacle()) {
                // Activities give up before most other values matter, so only the pairs with the obstacle count.
                return values.stream().map(value -> List.of(value, obstacle)).toList();
            }
            values.addAll(labelsOfSpecialCombinations());
            return allPairsOf(values);
        }

        private List<Object> valuesExceptObstacle() {
            List<Object> values = new ArrayList<>();
            values.add(situation.memory());
            values.add(situation.device());
            values.add(situation.tagStorage());
            values.add(situation.tagging());
            if (situation.tagging().hasNeighbour()) {
                values.add(situation.neighbourPlace());
            }
            return values;
        }

        /**
         * Two combinations of values take code paths of their own, so each should be tested with every other value. An
         * untagged folio with dynamic storage, for example, should be tested as shmem too. That is three values, which
         * pairs do not guarantee. So the combination gets a label, and the label is paired like one more value.
         */
        private List<String> labelsOfSpecialCombinations() {
            if (situation.isPlain()) {
                return List.of("plain on " + situation.device());
            }
            if (situation.tagging() == Tagging.UNTAGGED && hasDynamicTagStorage()) {
                return List.of("waits for tag storage once it gets tags");
            }
            return List.of();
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
         * The properties that decide which path the generic mm code takes, such as shmem or private memory. If a design
         * changes that code, the tests also cover these properties for each interrupted activity. Empty if there is an
         * obstacle, because the code then gives up early on every path.
         */
        List<Object> valuesThatSelectCodePaths() {
            if (situation.hasObstacle()) {
                return List.of();
            }
            // These two are strings, because a bare "true" would not say which of the two properties it belongs to.
            String storage = "dynamic: " + hasDynamicTagStorage();
            String neighbour = "neighbour: " + situation.tagging().hasNeighbour();
            return List.of(situation.memory(), situation.device(), storage, neighbour);
        }

        private boolean hasDynamicTagStorage() {
            return situation.tagStorage() != TagStorage.STATIC;
        }
    }
}
