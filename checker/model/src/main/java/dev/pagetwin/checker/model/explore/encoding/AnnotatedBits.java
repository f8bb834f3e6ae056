package dev.pagetwin.checker.model.explore.encoding;

import java.util.Arrays;

/**
 * A bit string that records where its sections start and where its ids (of processes, frames and slots) are, so that
 * {@link Canonicalizer} can renumber them without decoding the state.
 */
public final class AnnotatedBits extends Bits {
    private static final int INITIAL_CAPACITY = 16;

    // The recorded ids in parallel arrays, in the order in which they were written.
    private int[] idOffsets = new int[INITIAL_CAPACITY];
    private int[] idKinds = new int[INITIAL_CAPACITY];
    private int[] ids = new int[INITIAL_CAPACITY];
    private int idCount;

    /** The width of an id in bits, which is the same for all ids. */
    private int idBits;

    private int[] sectionOffsets = new int[INITIAL_CAPACITY];

    private int[] sectionFirstIds = new int[INITIAL_CAPACITY];

    private int sectionCount;

    @Override
    public void clear() {
        super.clear();
        idCount = 0;
        sectionCount = 0;
    }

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

    int indexAfterLastIdIn(int section) {
        return indexOfFirstIdIn(section + 1);
    }

    /** For the section after the last, this is the total number of ids. */
    int indexOfFirstIdIn(int section) {
        return section == sectionCount ? idCount : sectionFirstIds[section];
    }

    int kindAt(int index) {
        return idKinds[index];
    }

    int idAt(int index) {
        return ids[index];
    }

    /** Appends a section to {@code out}, renumbering its ids with {@code newIds[kind][id]}. */
    void copySection(int section, int[][] newIds, Bits out) {
        int from = sectionOffsets[section];
        for (int i = indexOfFirstIdIn(section); i < indexAfterLastIdIn(section); i++) {
            int newId = newIds[idKinds[i]][ids[i]];
            if (newId != ids[i]) {
                out.putRange(this, from, idOffsets[i]);
                out.put(newId, idBits);
                from = idOffsets[i] + idBits;
            }
        }
        int end = section + 1 == sectionCount ? length() : sectionOffsets[section + 1];
        out.putRange(this, from, end);
    }
}
