package dev.pagetwin.checker.model.explore.encoding;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

public final class Permutations {
    private Permutations() {}

    /** All permutations of [0, count), identity first. */
    public static List<int[]> all(int count) {
        List<int[]> permutations = new ArrayList<>();
        extend(new int[count], 0, permutations);
        return permutations;
    }

    private static void extend(int[] prefix, int length, List<int[]> permutations) {
        if (length == prefix.length) {
            permutations.add(prefix.clone());
            return;
        }
        for (int i = 0; i < prefix.length; i++) {
            int next = i;
            if (Arrays.stream(prefix, 0, length).noneMatch(used -> used == next)) {
                prefix[length] = i;
                extend(prefix, length + 1, permutations);
            }
        }
    }

    static int[] inverse(int[] permutation) {
        int[] inverse = new int[permutation.length];
        for (int i = 0; i < permutation.length; i++) {
            inverse[permutation[i]] = i;
        }
        return inverse;
    }
}
