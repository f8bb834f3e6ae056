package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Permutations of page frames or swap slots that preserve the machine's structure. Only aligned groups of the largest
 * folio size move, which keeps alignment and contiguity. A trailing partial group stays in place. The identity comes
 * first.
 */
final class FolioPermutations {
    /** The most permutations: each one costs an encoding per state. Groups that would make more stay in place. */
    private static final int MAX = 24;

    private FolioPermutations() {}

    /** With dynamic tag storage, groups change places only if one page holds the tags of both. */
    static List<int[]> frames(Bounds b) {
        return within(b.pages(), b.order(), first -> b.regions().isEmpty() ? 0 : tagPageOfGroup(b, first));
    }

    /** Each slot stays on its swap device. */
    static List<int[]> slots(Bounds b) {
        int perDevice = b.slots() / b.devices();
        int size = 1 << b.order();
        return within(
                b.slots(), b.order(), first -> first % perDevice + size <= perDevice ? first / perDevice : -1 - first);
    }

    /** The page that holds all tags of a group. If there is none, a negative number that no other group has. */
    private static int tagPageOfGroup(Bounds b, int first) {
        int last = first + (1 << b.order()) - 1;
        for (Region region : b.regions()) {
            if (region.holds(first, 1 << b.order()) && region.tagPage(first) == region.tagPage(last)) {
                return region.tagPage(first);
            }
        }
        return -1 - first;
    }

    /** @param classOf gives equal numbers for the first ids of groups that may change places */
    private static List<int[]> within(int count, int order, IntUnaryOperator classOf) {
        int size = 1 << order;
        Map<Integer, List<Integer>> classes = new TreeMap<>();
        for (int first = 0; first + size <= count; first += size) {
            classes.computeIfAbsent(classOf.applyAsInt(first), number -> new ArrayList<>())
                    .add(first);
        }
        List<int[]> permutations = List.of(IntStream.range(0, count).toArray());
        for (List<Integer> groups : classes.values()) {
            if (factorial(groups.size()) <= MAX / permutations.size()) {
                permutations = withEachOrderOf(groups, size, permutations);
            }
        }
        return permutations;
    }

    private static List<int[]> withEachOrderOf(List<Integer> groups, int size, List<int[]> ofOtherGroups) {
        List<int[]> permutations = new ArrayList<>();
        for (int[] others : ofOtherGroups) {
            for (int[] places : Permutations.all(groups.size())) {
                int[] numbers = others.clone();
                for (int i = 0; i < places.length; i++) {
                    System.arraycopy(others, groups.get(places[i]), numbers, groups.get(i), size);
                }
                permutations.add(numbers);
            }
        }
        return permutations;
    }

    /** Saturates, because 13! overflows an int. */
    private static int factorial(int n) {
        if (n <= 1) {
            return 1;
        }
        return n > 12 ? Integer.MAX_VALUE : n * factorial(n - 1);
    }
}
