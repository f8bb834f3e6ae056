package dev.pagetwin.checker.model.explore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Permutations of the integers from 0. */
final class Permutations {
    private Permutations() {}

    /** All permutations of [0, count), identity first. */
    static List<int[]> all(int count) {
        List<int[]> orders = new ArrayList<>();
        extend(new int[count], 0, orders);
        return orders;
    }

    private static void extend(int[] prefix, int length, List<int[]> orders) {
        if (length == prefix.length) {
            orders.add(prefix.clone());
            return;
        }
        for (int i = 0; i < prefix.length; i++) {
            int next = i;
            if (Arrays.stream(prefix, 0, length).noneMatch(used -> used == next)) {
                prefix[length] = i;
                extend(prefix, length + 1, orders);
            }
        }
    }

    /** The inverse permutation. */
    static int[] inverse(int[] order) {
        int[] places = new int[order.length];
        for (int i = 0; i < order.length; i++) {
            places[order[i]] = i;
        }
        return places;
    }
}
