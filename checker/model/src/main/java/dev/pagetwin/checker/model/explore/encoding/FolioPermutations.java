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
 * The ways in which symmetry reduction may renumber page frames or swap slots, when not every numbering is valid. A
 * permutation is an array of ids, and the identity comes first in each list.
 *
 * <p>Ids move only in aligned <em>groups</em> of the largest folio size, which keeps large folios aligned and
 * contiguous. With folios of two pages and four frames, the permutations are {@code [0, 1, 2, 3]} and
 * {@code [2, 3, 0, 1]}. A trailing partial group stays in place. Each group also has a <em>class</em>, a number such as
 * that of its swap device. Two groups may change places only if they have the same class.
 */
public final class FolioPermutations {
    /**
     * The limit on the number of permutations, because each costs one encoding per state. If permuting a class would
     * exceed the limit, the groups of that class stay in place.
     */
    private static final int MAX_PERMUTATIONS = 24;

    /** Without dynamic tag storage, all groups of frames have this one class. */
    private static final int CLASS_OF_ALL_FRAMES = 0;

    private FolioPermutations() {}

    /**
     * The permutations of frames. With dynamic tag storage, groups change places only if one page holds the tags of
     * both.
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
            boolean liesOnOneDevice = first % perDevice + groupSize <= perDevice;
            return liesOnOneDevice ? first / perDevice : immovableClass(first);
        });
    }

    /**
     * A class that contains only the group starting at {@code first}, so that this group never moves. The number is
     * negative, unlike those of all shared classes.
     */
    private static int immovableClass(int first) {
        return -1 - first;
    }

    /** The page that holds all tags of a group, or the group's {@link #immovableClass} if no single page does. */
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
        Map<Integer, List<Integer>> classes = new TreeMap<>();
        for (int first = 0; first + groupSize <= count; first += groupSize) {
            classes.computeIfAbsent(classOf.applyAsInt(first), number -> new ArrayList<>())
                    .add(first);
        }
        List<int[]> permutations = List.of(IntStream.range(0, count).toArray());
        for (List<Integer> groups : classes.values()) {
            boolean staysWithinLimit = factorial(groups.size()) <= MAX_PERMUTATIONS / permutations.size();
            if (staysWithinLimit) {
                permutations = withEachArrangementOf(groups, groupSize, permutations);
            }
        }
        return permutations;
    }

    /**
     * Combines each permutation so far with each arrangement of one more class. {@code groups} holds the first id of
     * each group in that class.
     */
    private static List<int[]> withEachArrangementOf(List<Integer> groups, int groupSize, List<int[]> ofOtherGroups) {
        List<int[]> permutations = new ArrayList<>();
        for (int[] others : ofOtherGroups) {
            for (int[] arrangement : Permutations.all(groups.size())) {
                int[] numbers = others.clone();
                for (int i = 0; i < arrangement.length; i++) {
                    System.arraycopy(others, groups.get(arrangement[i]), numbers, groups.get(i), groupSize);
                }
                permutations.add(numbers);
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
