package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A summary of the values that a design holds at one {@linkplain ObjectGraph.Place place}. A place is a field of the
 * design or a part of one, such as the values of a map. The leak check runs the design twice, for example with
 * different tags, and compares the summaries. If they differ, then the place depends on the tags.
 *
 * @param hash a hash of the objects' values and their order
 * @param bitsOfData a rough measure of how much the place records. An ordinary object counts as 1. A bit set or an
 *     array of integers may be an allocation bitmap, so it counts as the number of its set bits
 */
record PlaceContents(long hash, long bitsOfData) {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** The contents of a single object, without the objects that it refers to. */
    static PlaceContents of(Object object) {
        // The JDK hashes a long by XORing its two halves, so a word of all ones hashes like a word of all zeros. For a
        // bitmap, hash the positions of its set bits instead.
        Object value = object instanceof long[] words ? BitSet.valueOf(words) : object;
        if (value instanceof BitSet bits) {
            return new PlaceContents(Arrays.hashCode(bits.stream().toArray()), bits.cardinality());
        }
        return new PlaceContents(ObjectHash.shallow(object), countBitsOfData(object));
    }

    private static long countBitsOfData(Object object) {
        if (object instanceof byte[] bytes) {
            return BitSet.valueOf(bytes).cardinality();
        }
        if (object instanceof StringBuilder || object instanceof StringBuffer) {
            return ((CharSequence) object).length();
        }
        if (object instanceof ByteArrayOutputStream stream) {
            return stream.size();
        }
        if (ObjectGraph.isEmptyPlaceholder(object)) {
            // An empty Optional, or an array of length 0.
            return 0;
        }
        if (object instanceof ByteBuffer buffer) {
            // clear() erases nothing. It only makes the duplicate span the whole buffer.
            return BitSet.valueOf(buffer.duplicate().clear()).cardinality();
        }
        if (!object.getClass().isArray()
                || object instanceof Object[]
                || object instanceof float[]
                || object instanceof double[]) {
            return 1;
        }
        // What remains is an array of booleans or integers.
        long bitsOfData = 0;
        for (int i = 0; i < Array.getLength(object); i++) {
            if (object instanceof boolean[] flags) {
                bitsOfData += flags[i] ? 1 : 0;
            } else {
                bitsOfData += Long.bitCount(Array.getLong(object, i));
            }
        }
        return bitsOfData;
    }

    /** Combines these contents with those of the next object at the same place. */
    PlaceContents followedBy(PlaceContents next) {
        return new PlaceContents(hash * HASH_MULTIPLIER + next.hash, bitsOfData + next.bitsOfData);
    }
}
