package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/** Maps old ids to the new ones that {@link Canonicalizer} gives them. One instance is reused for all states. */
final class Renumbering {
    private static final int UNASSIGNED = -1;

    /** The mapping: {@code newIds[kind][oldId]}. */
    private final int[][] newIds;

    /** The inverse mapping: {@code oldIds[kind][newId]}. */
    private final int[][] oldIds;

    private final int[] assignedCounts = new int[IdKinds.COUNT];

    Renumbering(Bounds bounds) {
        // The row for address spaces starts empty, because their ids are always set by setPermutation().
        this.newIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
        this.oldIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
    }

    void setPermutation(int kind, int[] oldIdByNewId) {
        oldIds[kind] = oldIdByNewId;
        newIds[kind] = Permutations.inverse(oldIdByNewId);
    }

    void clear(int kind) {
        Arrays.fill(newIds[kind], UNASSIGNED);
        assignedCounts[kind] = 0;
    }

    void assignIfUnassigned(int kind, int oldId) {
        if (!isAssigned(kind, oldId)) {
            int newId = assignedCounts[kind]++;
            newIds[kind][oldId] = newId;
            oldIds[kind][newId] = oldId;
        }
    }

    boolean isAssigned(int kind, int oldId) {
        return newIds[kind][oldId] != UNASSIGNED;
    }

    int assignedCount(int kind) {
        return assignedCounts[kind];
    }

    int unassignedCount(int kind) {
        return idCount(kind) - assignedCounts[kind];
    }

    int idCount(int kind) {
        return newIds[kind].length;
    }

    int oldIdOf(int kind, int newId) {
        return oldIds[kind][newId];
    }

    int[] oldIdsInNewOrder(int kind) {
        return oldIds[kind];
    }

    int[][] newIdsByKind() {
        return newIds;
    }
}
