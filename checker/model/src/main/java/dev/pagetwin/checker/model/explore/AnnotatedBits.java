package dev.pagetwin.checker.model.explore;

import java.util.Arrays;

/**
 * An encoded state that remembers where its ids are, so that {@link Canonicalizer} can renumber processes, frames and
 * swap slots without decoding it.
 *
 * <p>{@link MachineEncoder} writes the state in <em>sections</em>, such as one for each process. This class records the
 * bit offset at which each section starts, and the offset, kind and value of each id.
 */
final class AnnotatedBits extends Bits {
    // The recorded ids in parallel arrays, in the order in which they were written.
    private int[] idOffsets = new int[16];
    private int[] idKinds = new int[16];
    private int[] ids = new int[16];
    private int idCount;
    private int idBits;

    /** The bit offset at which each section starts. */
    private int[] sectionOffsets = new int[16];

    /** For each section, the index of its first recorded id. */
    private int[] sectionFirstIds = new int[16];

    private int sectionCount;

    @Override
    void clear() {
        super.clear();
        idCount = 0;
        sectionCount = 0;
    }

    /** Appends an id of one of the {@link IdKinds}. All ids have the same width. */
    void putId(int kind, int id, int width) {
        if (idCount == idOffsets.length) {
            idOffsets = Arrays.copyOf(idOffsets, 2 * idCount);
            idKinds = Arrays.copyOf(idKinds, 2 * idCount);
            ids = Arrays.copyOf(ids, 2 * idCount);
        }
        idOffsets[idCount] = length();
        idKinds[idCount] = kind;
        ids[idCount++] = id;
        idBits = width;
        putChecked(id, width);
    }

    void beginSection() {
        if (sectionCount == sectionOffsets.length) {
            sectionOffsets = Arrays.copyOf(sectionOffsets, 2 * sectionCount);
            sectionFirstIds = Arrays.copyOf(sectionFirstIds, 2 * sectionCount);
        }
        sectionOffsets[sectionCount] = length();
        sectionFirstIds[sectionCount++] = idCount;
    }

    /** The index of a section's first recorded id; past the last section, the total number of ids. */
    int first(int section) {
        return section == sectionCount ? idCount : sectionFirstIds[section];
    }

    int kind(int index) {
        return idKinds[index];
    }

    int id(int index) {
        return ids[index];
    }

    /** Appends a section to {@code out}, renumbering its ids with {@code newIds[kind][id]}. */
    void copy(int section, int[][] newIds, Bits out) {
        int from = sectionOffsets[section];
        for (int i = first(section); i < first(section + 1); i++) {
            int newId = newIds[idKinds[i]][ids[i]];
            if (newId != ids[i]) {
                out.put(this, from, idOffsets[i]);
                out.put(newId, idBits);
                from = idOffsets[i] + idBits;
            }
        }
        out.put(this, from, section + 1 == sectionCount ? length() : sectionOffsets[section + 1]);
    }
}
