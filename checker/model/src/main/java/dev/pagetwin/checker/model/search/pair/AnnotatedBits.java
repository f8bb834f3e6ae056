package dev.pagetwin.checker.model.search.pair;

import java.util.Arrays;

/**
 * An encoded state annotated with the offsets of its ids and split into one section per map element, so that ids can be
 * renumbered without decoding.
 */
final class AnnotatedBits extends Bits {
    /** The id kinds that symmetry reduction renumbers. */
    private static final int RENAMED = 1 << IdKinds.MM | 1 << IdKinds.PAGE | 1 << IdKinds.SLOT;

    private int[] places = new int[16];
    private int[] kinds = new int[16];
    private int[] ids = new int[16];
    private int notes;
    private int[] begins = new int[16];
    private int[] firsts = new int[16];
    private int parts;

    @Override
    void load(long[] from, int start, int count) {
        super.load(from, start, count);
        notes = 0;
        parts = 0;
    }

    /** Records an id at a bit offset. */
    void note(int place, int kind, int id) {
        if ((RENAMED >> kind & 1) == 0) {
            return;
        }
        if (notes == places.length) {
            places = Arrays.copyOf(places, 2 * notes);
            kinds = Arrays.copyOf(kinds, 2 * notes);
            ids = Arrays.copyOf(ids, 2 * notes);
        }
        places[notes] = place;
        kinds[notes] = kind;
        ids[notes++] = id;
    }

    /** Starts a section: the next element of a map keyed by this id kind, or the data after the map. */
    void cut(int kind) {
        if ((RENAMED >> kind & 1) == 0) {
            return;
        }
        if (parts == begins.length) {
            begins = Arrays.copyOf(begins, 2 * parts);
            firsts = Arrays.copyOf(firsts, 2 * parts);
        }
        begins[parts] = at();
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
        int moved = out.length() - begins[part];
        out.put(this, begins[part], part + 1 == parts ? at() : begins[part + 1]);
        for (int i = first(part); i < first(part + 1); i++) {
            out.flip(places[i] + moved, ids[i] ^ names[kinds[i]][ids[i]]);
        }
    }
}
