package dev.pagetwin.checker.model.search.pair;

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

    private static void extend(int[] begun, int length, List<int[]> orders) {
        if (length == begun.length) {
            orders.add(begun.clone());
            return;
        }
        for (int i = 0; i < begun.length; i++) {
            int next = i;
            if (Arrays.stream(begun, 0, length).noneMatch(used -> used == next)) {
                begun[length] = i;
                extend(begun, length + 1, orders);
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
