package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Permutations of page frames or swap slots that preserve large folios. Only aligned groups of the largest folio size
 * move, which keeps alignment and contiguity. A trailing partial group stays in place.
 */
final class FolioPermutations {
    /** Above this many permutations, symmetry reduction is skipped: each one costs an encoding per state. */
    private static final int MAX = 24;

    private FolioPermutations() {}

    /** All group permutations of [0, count), identity first; only the identity if there are too many. */
    static List<int[]> orders(int count, int order) {
        int whole = count >> order;
        List<int[]> orders = new ArrayList<>();
        for (int[] groups : factorial(whole) > MAX ? identityOnly(whole) : Permutations.all(whole)) {
            int[] numbers = new int[count];
            for (int i = 0; i < count; i++) {
                int group = i >> order;
                int place = group < whole ? groups[group] : group;
                numbers[i] = (place << order) + (i & (1 << order) - 1);
            }
            orders.add(numbers);
        }
        return orders;
    }

    /** The slot permutations that keep each slot on its swap device. */
    static List<int[]> slots(Bounds b) {
        int size = b.slots() / b.devices();
        return orders(b.slots(), b.order()).stream()
                .filter(order -> IntStream.range(0, order.length).allMatch(i -> order[i] / size == i / size))
                .toList();
    }

    private static List<int[]> identityOnly(int count) {
        return List.of(IntStream.range(0, count).toArray());
    }

    /** Saturates, because 13! overflows an int. */
    private static int factorial(int n) {
        if (n <= 1) {
            return 1;
        }
        return n > 12 ? Integer.MAX_VALUE : n * factorial(n - 1);
    }
}
