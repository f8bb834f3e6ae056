package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagSpan;
import dev.pagetwin.spec.op.compound.LockRace;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A summary of the values that a design holds at one {@linkplain ObjectGraph.Place place}. Two workloads compare these
 * summaries to learn whether a place depends on the pages' tags, slots or order.
 *
 * @param hash a hash of the objects' values and their order
 * @param marks a measure of how much the place records. An ordinary object counts once. A bit set or an array of
 *     integers counts once for each bit that is set, since it may be an allocation bitmap
 */
record PlaceContents(long hash, long marks) {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** The contents of a single object, without the objects that it refers to. */
    static PlaceContents of(Object object) {
        // The JDK's hashes of bitmaps cannot tell a full word from an empty one, so the set bits are hashed instead.
        Object value = object instanceof long[] words ? BitSet.valueOf(words) : object;
        if (value instanceof BitSet bits) {
            return new PlaceContents(Arrays.hashCode(bits.stream().toArray()), bits.cardinality());
        }
        return new PlaceContents(ObjectGraph.shallowHash(object), countMarks(object));
    }

    private static long countMarks(Object object) {
        if (object instanceof byte[] bytes) {
            return BitSet.valueOf(bytes).cardinality();
        }
        if (object instanceof StringBuilder || object instanceof StringBuffer) {
            return ((CharSequence) object).length();
        }
        if (object instanceof ByteArrayOutputStream stream) {
            return stream.size();
        }
        if (ObjectGraph.holdsNothing(object)) {
            return 0;
        }
        if (object instanceof ByteBuffer buffer) {
            return BitSet.valueOf(buffer.duplicate().clear()).cardinality();
        }
        if (!object.getClass().isArray()
                || object instanceof Object[]
                || object instanceof float[]
                || object instanceof double[]) {
            return 1;
        }
        // What remains is an array of booleans or integers.
        long marks = 0;
        for (int i = 0; i < Array.getLength(object); i++) {
            if (object instanceof boolean[] flags) {
                marks += flags[i] ? 1 : 0;
            } else {
                marks += Long.bitCount(Array.getLong(object, i));
            }
        }
        return marks;
    }

    /** Combines these contents with those of the next object at the same place. */
    PlaceContents followedBy(PlaceContents next) {
        return new PlaceContents(hash * HASH_MULTIPLIER + next.hash, marks + next.marks);
    }
}
