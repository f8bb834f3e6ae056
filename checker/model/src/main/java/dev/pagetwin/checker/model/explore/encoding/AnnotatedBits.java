package dev.pagetwin.checker.model.explore.encoding;

import java.util.Arrays;

/**
 * A bit string that holds an encoded state, and remembers where the <em>ids</em> in it are. An id is the number of a
 * process, a page frame or a swap slot. With this record, {@link Canonicalizer} can renumber the ids without decoding
 * the state.
 *
 * <p>{@link MachineEncoder} writes the state in <em>sections</em>, such as one for each process. This class records the
 * bit offset at which each section starts, and the offset, kind and value of each id.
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

    /** The bit offset at which each section starts. */
    private int[] sectionOffsets = new int[INITIAL_CAPACITY];

    /** For each section, the index of its first recorded id. */
    private int[] sectionFirstIds = new int[INITIAL_CAPACITY];

    private int sectionCount;

    @Override
    public void clear() {
        super.clear();
        idCount = 0;
        sectionCount = 0;
    }

    /** Appends an id and records where it is. {@code kind} is one of the {@link IdKinds}. */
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

    /** The index just after a section's last id. Like all indexes of ids, it refers to the parallel arrays. */
    int indexAfterLastIdIn(int section) {
        return indexOfFirstIdIn(section + 1);
    }

    /** The index of a section's first id. For the section after the last, this is the total number of ids. */
    int indexOfFirstIdIn(int section) {
        return section == sectionCount ? idCount : sectionFirstIds[section];
    }

    /** The kind of the recorded id with this index. */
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
                // Copy the bits up to this id, then write the new id in its place.
                out.putRange(this, from, idOffsets[i]);
                out.put(newId, idBits);
                from = idOffsets[i] + idBits;
            }
        }
        int end = section + 1 == sectionCount ? length() : sectionOffsets[section + 1];
        out.putRange(this, from, end);
    }
}
