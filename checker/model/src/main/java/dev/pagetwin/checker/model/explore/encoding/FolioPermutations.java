package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Some valid ways to renumber frames or slots, each as the old numbers in their new order, the identity first. Large
 * folios must stay aligned and contiguous, so ids move only in aligned blocks of the largest folio size.
 */
public final class FolioPermutations {
    /** The search encodes each state once per permutation. Blocks stay in place rather than exceed this. */
    private static final int MAX_PERMUTATIONS = 24;

    private FolioPermutations() {}

    /** With dynamic tag storage, renumbering must not change which page holds a frame's tags. */
    public static List<int[]> frames(Bounds bounds) {
        int blockSize = 1 << bounds.order();
        List<Integer> blockStarts = blockStarts(bounds.pages(), blockSize);
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        Collection<List<Integer>> groups =
                hasDynamicTagStorage ? groupByTagPage(blockStarts, blockSize, bounds) : List.of(blockStarts);
        return permuteWithinGroups(groups, blockSize, bounds.pages());
    }

    private static Collection<List<Integer>> groupByTagPage(List<Integer> blockStarts, int blockSize, Bounds bounds) {
        Map<Integer, List<Integer>> blocksByTagPage = new TreeMap<>();
        for (int first : blockStarts) {
            int last = first + blockSize - 1;
            for (Region region : bounds.regions()) {
                if (region.holds(first, blockSize) && region.tagPage(first) == region.tagPage(last)) {
                    blocksByTagPage
                            .computeIfAbsent(region.tagPage(first), _ -> new ArrayList<>())
                            .add(first);
                    break;
                }
            }
        }
        return blocksByTagPage.values();
    }

    /** Each slot stays on its swap device, and a block that spans two devices stays in place. */
    public static List<int[]> slots(Bounds bounds) {
        int slotsPerDevice = bounds.slots() / bounds.devices();
        int blockSize = 1 << bounds.order();
        Map<Integer, List<Integer>> blocksByDevice = new TreeMap<>();
        for (int first : blockStarts(bounds.slots(), blockSize)) {
            int device = first / slotsPerDevice;
            int deviceOfLastSlot = (first + blockSize - 1) / slotsPerDevice;
            if (device == deviceOfLastSlot) {
                blocksByDevice.computeIfAbsent(device, _ -> new ArrayList<>()).add(first);
            }
        }
        return permuteWithinGroups(blocksByDevice.values(), blockSize, bounds.slots());
    }

    private static List<Integer> blockStarts(int count, int blockSize) {
        List<Integer> starts = new ArrayList<>();
        for (int first = 0; first + blockSize <= count; first += blockSize) {
            starts.add(first);
        }
        return starts;
    }

    private static List<int[]> permuteWithinGroups(Collection<List<Integer>> groups, int blockSize, int count) {
        int[] identity = IntStream.range(0, count).toArray();
        List<int[]> permutations = List.of(identity);
        for (List<Integer> group : groups) {
            // Permuting n blocks multiplies the number of permutations by n!.
            int maxFactor = MAX_PERMUTATIONS / permutations.size();
            if (group.size() > 1 && factorial(group.size()) <= maxFactor) {
                permutations = withEachArrangementOf(group, blockSize, permutations);
            }
        }
        return permutations;
    }

    private static List<int[]> withEachArrangementOf(List<Integer> group, int blockSize, List<int[]> foundSoFar) {
        List<int[]> permutations = new ArrayList<>();
        for (int[] original : foundSoFar) {
            for (int[] arrangement : Permutations.all(group.size())) {
                int[] rearranged = original.clone();
                for (int i = 0; i < arrangement.length; i++) {
                    int source = group.get(arrangement[i]);
                    int destination = group.get(i);
                    System.arraycopy(original, source, rearranged, destination, blockSize);
                }
                permutations.add(rearranged);
            }
        }
        return permutations;
    }

    /** The largest int from 13 on. */
    private static int factorial(int n) {
        if (n <= 1) {
            return 1;
        }
        return n > 12 ? Integer.MAX_VALUE : n * factorial(n - 1);
    }
}
