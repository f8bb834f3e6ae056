package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/**
 * Maps the old numbers (ids) of a state's address spaces, frames and swap slots to the new ids that
 * {@link Canonicalizer} gives them. The parameter {@code kind} selects one of these three; see {@link IdKinds}. The ids
 * of a kind are set either all at once, or one by one. One instance is reused for all states.
 */
final class Renumbering {
    private static final int UNASSIGNED = -1;

    /** The mapping: {@code newIds[kind][oldId]}. */
    private final int[][] newIds;

    /** The inverse mapping: {@code oldIds[kind][newId]}. */
    private final int[][] oldIds;

    /** For each kind of id, how many new ids {@link #assignIfUnassigned} has given out. */
    private final int[] assignedCounts = new int[IdKinds.COUNT];

    Renumbering(Bounds bounds) {
        // The row for address spaces starts empty, because their ids are always set by setPermutation().
        this.newIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
        this.oldIds = new int[][] {{}, new int[bounds.pages()], new int[bounds.slots()]};
    }

    /** Renumbers all ids of a kind at once. For example, {@code {1, 0}} swaps two ids. */
    void setPermutation(int kind, int[] oldIdByNewId) {
        oldIds[kind] = oldIdByNewId;
        newIds[kind] = Permutations.inverse(oldIdByNewId);
    }

    /** Forgets the new ids of a kind, so that {@link #assignIfUnassigned} can give them out one by one. */
    void clear(int kind) {
        Arrays.fill(newIds[kind], UNASSIGNED);
        assignedCounts[kind] = 0;
    }

    /** Gives an old id the lowest free new id of its kind, unless it has a new id already. */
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

    /** The old ids of a kind, indexed by their new ids. */
    int[] oldIdsInNewOrder(int kind) {
        return oldIds[kind];
    }

    /** The new ids, indexed by kind and then by old id. */
    int[][] newIdsByKind() {
        return newIds;
    }
}
