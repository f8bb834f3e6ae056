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
 * Lists some valid ways to renumber page frames or swap slots. The exhaustive search renumbers them to recognise states
 * that differ only in their numbering (symmetry reduction).
 *
 * <p>A permutation lists the old numbers in their new order. Large folios must stay aligned and contiguous. So frames
 * and slots move only in aligned <em>blocks</em> of the largest folio size. With folios of two pages and four frames,
 * the permutations are {@code [0, 1, 2, 3]} and {@code [2, 3, 0, 1]}. A partial block at the end stays in place. The
 * identity comes first in each list.
 */
public final class FolioPermutations {
    /**
     * The limit on the number of permutations, because the search encodes each state once per permutation. Blocks stay
     * in place if permuting them would exceed the limit.
     */
    private static final int MAX_PERMUTATIONS = 24;

    private FolioPermutations() {}

    /**
     * The permutations of frames. Normally any two blocks may change places. But with dynamic tag storage, the number
     * of a frame decides which page of RAM holds its tags, and renumbering must not change that page. So two blocks
     * may change places only if the tags of both lie entirely in the same page.
     */
    public static List<int[]> frames(Bounds bounds) {
        int blockSize = 1 << bounds.order();
        List<Integer> blockStarts = blockStarts(bounds.pages(), blockSize);
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        Collection<List<Integer>> groups =
                hasDynamicTagStorage ? groupByTagPage(blockStarts, blockSize, bounds) : List.of(blockStarts);
        return permuteWithinGroups(groups, blockSize, bounds.pages());
    }

    /** Groups the blocks by the page that holds their tags. Leaves a block out if no single page does. */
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

    /**
     * The permutations of slots. Each slot stays on its swap device, and a block that spans two devices stays in place.
     */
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

    /** The start of each whole block: 0 and 2 for five frames in blocks of two. */
    private static List<Integer> blockStarts(int count, int blockSize) {
        List<Integer> starts = new ArrayList<>();
        for (int first = 0; first + blockSize <= count; first += blockSize) {
            starts.add(first);
        }
        return starts;
    }

    /**
     * The permutations of {@code count} frames or slots.
     *
     * @param groups each group lists the starts of blocks that may change places with each other
     */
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

    /** Combines each of the permutations found so far with each arrangement of the blocks of one more group. */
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

    /** The factorial of n, or the largest int if it does not fit, which happens from 13 on. */
    private static int factorial(int n) {
        if (n <= 1) {
            return 1;
        }
        return n > 12 ? Integer.MAX_VALUE : n * factorial(n - 1);
    }
}
