package dev.pagetwin.checker.model.explore;

import java.util.Arrays;

/**
 * An encoded state annotated with the offsets of its ids and split into sections, so that ids can be
 * renumbered without decoding.
 */
final class AnnotatedBits extends Bits {
    private int[] places = new int[16];
    private int[] kinds = new int[16];
    private int[] ids = new int[16];
    private int notes;
    private int idBits;
    private int[] begins = new int[16];
    private int[] firsts = new int[16];
    private int parts;

    @Override
    void clear() {
        super.clear();
        notes = 0;
        parts = 0;
    }

    /** Appends an id of one of the {@link IdKinds}. All ids have the same width. */
    void putId(int kind, int id, int width) {
        if (notes == places.length) {
            places = Arrays.copyOf(places, 2 * notes);
            kinds = Arrays.copyOf(kinds, 2 * notes);
            ids = Arrays.copyOf(ids, 2 * notes);
        }
        places[notes] = length();
        kinds[notes] = kind;
        ids[notes++] = id;
        idBits = width;
        putChecked(id, width);
    }

    void beginSection() {
        if (parts == begins.length) {
            begins = Arrays.copyOf(begins, 2 * parts);
            firsts = Arrays.copyOf(firsts, 2 * parts);
        }
        begins[parts] = length();
        firsts[parts++] = notes;
    }

    /** The index of a section's first recorded id; past the last section, the total number of ids. */
    int first(int part) {
        return part == parts ? notes : firsts[part];
    }

    int kind(int note) {
        return kinds[note];
    }

    int id(int note) {
        return ids[note];
    }

    /** Appends a section to {@code out}, renumbering its ids with {@code names[kind][id]}. */
    void copy(int part, int[][] names, Bits out) {
        int from = begins[part];
        for (int i = first(part); i < first(part + 1); i++) {
            int name = names[kinds[i]][ids[i]];
            if (name != ids[i]) {
                out.put(this, from, places[i]);
                out.put(name, idBits);
                from = places[i] + idBits;
            }
        }
        out.put(this, from, part + 1 == parts ? length() : begins[part + 1]);
    }
}
