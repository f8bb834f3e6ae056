package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The folio and the machine of one {@link InterruptedRun}. There are too many situations to run them all, so
 * {@link #coveringAllPairs} picks a few. The neighbour is a second folio, which can take over a freed slot or frame.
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

    /** Static, or dynamic with blocks of two frames, one or both of which held data before. */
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

    /** An untagged folio can still get tags later, from mprotect. */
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

    static List<RaceSituation> coveringAllPairs(Predicate<Bounds> isSupported) {
        List<RaceSituation> situations = new ArrayList<>();
        for (Memory memory : Memory.values()) {
            for (Device device : Device.values()) {
                for (TagStorage storage : TagStorage.values()) {
                    situations.addAll(allWith(memory, device, storage));
                }
            }
        }
        // A duplicate covers no pair beyond its original, so it is never chosen.
        situations.removeIf(situation -> !isSupported.test(situation.bounds()));
        return PairwiseSelection.chooseCovering(
                situations, situation -> situation.coverage().testedPairs(/* furtherValues= */ List.of()));
    }

    /** Without obstacles, and only with the first kind of {@link TagStorage} that is supported. */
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

    /** Either a neighbour or a second process: both would give four times as many ways to interrupt. */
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
        Bounds bounds = new Bounds(
                        processes, addresses, frames, slots, /* granules= */ 1, /* tags= */ 16, /* data= */ 2, profile)
                .withOrder(order)
                .withOffsets(shmemFilePages);
        return tagStorage == TagStorage.STATIC ? bounds : withDynamicTagStorage(bounds, frames);
    }

    static Bounds withDynamicTagStorage(Bounds bounds, int frames) {
        int tagPages = 4;
        Region region = new Region(
                /* memStart= */ 0,
                frames,
                /* tagStart= */ frames,
                tagPages,
                /* blockPages= */ 2,
                /* ratio= */ frames / tagPages);
        return bounds.withPages(frames + tagPages).withRegions(List.of(region));
    }

    record Coverage(RaceSituation situation) {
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

        /** Two combinations take code paths of their own, so each gets a label that is paired like one more value. */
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

        /** Empty if there is an obstacle, because core mm then gives up early on every path. */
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
