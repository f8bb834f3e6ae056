package dev.pagetwin.checker.design.inspect.graph;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Hashes Java objects by their contents. The objects belong to a design, which is the implementation under test.
 * pagetwin uses the hashes to see whether a field of the design has changed. It also sorts the keys of a design's hash
 * table by them, to get an order that is the same in every run.
 */
public final class ObjectHash {
    private static final int HASH_MULTIPLIER = 1_000_003;

    private ObjectHash() {}

    /**
     * A hash of {@code start} and of all objects that are reachable from it. The walk stops at {@code design}, and at
     * the other objects that are {@linkplain ObjectGraph#isOutsideDesignState outside its state}. The hash uses no
     * identity hash codes, but does depend on the order of a hash table's entries.
     */
    public static long deep(@Nullable Object start, @Nullable Object design) {
        // An array of one element, since the lambda cannot assign a local variable.
        long[] hash = {0};
        ObjectGraph.walkFrom(start, design, (route, object) -> {
            hash[0] = hash[0] * HASH_MULTIPLIER + route.text().hashCode() + shallow(object);
        });
        return hash[0];
    }

    /**
     * A hash of the value of a number, a string, an array of primitives or a similar JDK object. Any other object gives
     * 0. Unlike {@link #deep}, this follows no references.
     */
    public static int shallow(Object object) {
        if (object.getClass().isArray() && !(object instanceof Object[])) {
            // Wrapping the array lets deepHashCode handle every primitive element type.
            return Arrays.deepHashCode(new Object[] {object});
        }
        if (object instanceof BitSet
                || object instanceof ByteBuffer
                || object instanceof Boolean
                || object instanceof Character) {
            return object.hashCode();
        }
        if (object instanceof Random
                || object instanceof Semaphore
                || object instanceof AtomicIntegerArray
                || object instanceof AtomicLongArray) {
            // These classes have no hashCode that depends on their state, so hash their serialised bytes.
            return Arrays.hashCode(JdkInternals.serialize(object, /* visitor= */ _ -> {}));
        }
        boolean toStringShowsValue = object instanceof Number
                || object instanceof ByteArrayOutputStream
                || object instanceof CharSequence
                || object instanceof Enum
                || object instanceof AtomicBoolean;
        return toStringShowsValue ? object.toString().hashCode() : 0;
    }
}
