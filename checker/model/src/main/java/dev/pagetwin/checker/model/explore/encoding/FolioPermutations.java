package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Lists the valid ways to renumber page frames or swap slots. The exhaustive search renumbers them to recognise states
 * that differ only in their numbering (symmetry reduction). A permutation is an array of <em>ids</em>, that is, of
 * frame or slot numbers. The identity comes first in each list.
 *
 * <p>Two rules limit the permutations:
 *
 * <ul>
 *   <li>Ids move only in aligned <em>groups</em> of the largest folio size, which keeps large folios aligned and
 *       contiguous. With folios of two pages and four frames, the permutations are {@code [0, 1, 2, 3]} and
 *       {@code [2, 3, 0, 1]}. A trailing partial group stays in place.
 *   <li>Each group has a <em>class</em>, and only groups of the same class may change places. For example, the class of
 *       a group of slots is the number of its swap device.
 * </ul>
 */
public final class FolioPermutations {
    /**
     * The limit on the number of permutations, because the search encodes each state once per permutation. If permuting
     * the groups of a class would exceed the limit, those groups stay in place.
     */
    private static final int MAX_PERMUTATIONS = 24;

    /** Without dynamic tag storage, all groups of frames have this one class. */
    private static final int CLASS_OF_ALL_FRAMES = 0;

    private FolioPermutations() {}

    /**
     * The permutations of frames. With dynamic tag storage, the tags of each frame lie in a fixed page of RAM. Two
     * groups may then change places only if their tags lie in the same page.
     */
    public static List<int[]> frames(Bounds bounds) {
        return permuteGroups(
                bounds.pages(),
                bounds.order(),
                first -> bounds.regions().isEmpty() ? CLASS_OF_ALL_FRAMES : tagPageOfGroup(bounds, first));
    }

    /**
     * The permutations of slots. Each slot stays on its swap device, and a group that spans two devices stays in place.
     */
    public static List<int[]> slots(Bounds bounds) {
        int perDevice = bounds.slots() / bounds.devices();
        int groupSize = 1 << bounds.order();
        return permuteGroups(bounds.slots(), bounds.order(), first -> {
            int offsetOnDevice = first % perDevice;
            int device = first / perDevice;
            boolean liesOnOneDevice = offsetOnDevice + groupSize <= perDevice;
            return liesOnOneDevice ? device : immovableClass(first);
        });
    }

    /**
     * A class that contains only the group starting at {@code first}, so that this group never moves. It is negative,
     * so it cannot equal the number of a device or a page.
     */
    private static int immovableClass(int first) {
        return -1 - first;
    }

    /**
     * The class of the group of frames that starts at {@code first}: the PFN of the page that holds all its tags. If
     * there is no such page, the group cannot move.
     */
    private static int tagPageOfGroup(Bounds bounds, int first) {
        int last = first + (1 << bounds.order()) - 1;
        for (Region region : bounds.regions()) {
            if (region.holds(first, 1 << bounds.order()) && region.tagPage(first) == region.tagPage(last)) {
                return region.tagPage(first);
            }
        }
        return immovableClass(first);
    }

    /**
     * The permutations of {@code count} ids in groups of 2^order.
     *
     * @param classOf gives the class of a group from its first id
     */
    private static List<int[]> permuteGroups(int count, int order, IntUnaryOperator classOf) {
        int groupSize = 1 << order;
        // A group is represented by its first id.
        Map<Integer, List<Integer>> groupsByClass = new TreeMap<>();
        for (int first = 0; first + groupSize <= count; first += groupSize) {
            groupsByClass
                    .computeIfAbsent(classOf.applyAsInt(first), number -> new ArrayList<>())
                    .add(first);
        }
        int[] identity = IntStream.range(0, count).toArray();
        List<int[]> permutations = List.of(identity);
        for (List<Integer> groups : groupsByClass.values()) {
            // Permuting n groups multiplies the number of permutations by n!.
            boolean staysWithinLimit = factorial(groups.size()) <= MAX_PERMUTATIONS / permutations.size();
            if (staysWithinLimit) {
                permutations = withEachArrangementOf(groups, groupSize, permutations);
            }
        }
        return permutations;
    }

    /**
     * Combines each of the permutations found so far with each order of the groups of one more class.
     *
     * @param groups the first id of each group in that class
     */
    private static List<int[]> withEachArrangementOf(List<Integer> groups, int groupSize, List<int[]> foundSoFar) {
        List<int[]> permutations = new ArrayList<>();
        for (int[] original : foundSoFar) {
            for (int[] arrangement : Permutations.all(groups.size())) {
                int[] rearranged = original.clone();
                for (int i = 0; i < arrangement.length; i++) {
                    int source = groups.get(arrangement[i]);
                    int destination = groups.get(i);
                    System.arraycopy(original, source, rearranged, destination, groupSize);
                }
                permutations.add(rearranged);
            }
        }
        return permutations;
    }

    /** The factorial of n, or the largest int if it does not fit, which happens from 13 on. */
    private static int factorial(int n) {
        if (n <= 1) {
            return 1;
        }
        return n > 12 ? Integer.MAX_VALUE : n * factorial(n - 1);
    }
}
