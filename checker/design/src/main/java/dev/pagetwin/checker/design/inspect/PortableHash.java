package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.Loggers;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.ObjLongConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Hashes an object graph so that the result is the same in different class loaders. The hash covers values and the
 * names of classes, but no addresses. {@link TestStaticsCheck} uses it to compare a static field with its copy in a
 * reloaded class.
 */
final class PortableHash {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Matches the identity hash code in the text of {@code Object.toString}. */
    private static final String IDENTITY_HASH = "@\\p{XDigit}+";

    private PortableHash() {}

    /**
     * Adds up one hash for each reference, made from its target and the path to it. The walk goes one depth at a time,
     * and keeps the objects of that depth with the hashes of their paths. So the order within a hash table has no
     * effect.
     */
    static long of(@Nullable Object start) {
        Set<Object> seen = ObjectGraph.identitySet();
        Map<Object, Long> pathHashes = new IdentityHashMap<>();
        // An array of one element, since the lambda cannot assign a local variable.
        long[] sum = {enqueue(start, /* pathHash= */ 0, pathHashes)};
        while (!pathHashes.isEmpty()) {
            Map<Object, Long> nextPathHashes = new IdentityHashMap<>();
            pathHashes.forEach((parent, pathHash) -> {
                if (seen.add(parent)) {
                    forEachChild(
                            parent, (child, label) -> sum[0] += enqueue(child, mix(pathHash, label), nextPathHashes));
                }
            });
            pathHashes = nextPathHashes;
        }
        return sum[0];
    }

    /** Queues an object for the next depth, and returns its contribution to the sum. */
    private static long enqueue(@Nullable Object object, long pathHash, Map<Object, Long> pathHashes) {
        if (object == null || Loggers.isLogger(object.getClass())) {
            return 0;
        }
        pathHashes.merge(object, pathHash, Long::sum);
        return mix(pathHash, shallow(object));
    }

    /**
     * Visits each child with a number that identifies the edge to it: its position or, in an unordered table, the hash
     * of its key.
     */
    private static void forEachChild(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
        boolean ordered = parent instanceof LinkedHashMap || parent instanceof LinkedHashSet;
        if (!ordered && (parent instanceof Map || parent instanceof Set)) {
            for (TableEntry entry : TableEntry.entriesOf(parent)) {
                long label = ObjectHash.deep(entry.key(), /* design= */ null);
                visitor.accept(entry.key(), label);
                visitor.accept(entry.value(), ~label);
            }
        } else {
            long[] position = {0};
            DirectReferences.forEach(parent, (name, child) -> visitor.accept(child, position[0]++));
        }
    }

    /**
     * A hash of the object's class and its own value. A lambda's class has no stable name, so its host class stands for
     * it.
     */
    private static long shallow(Object object) {
        Class<?> type = object.getClass();
        String text = type.isHidden() ? type.getNestHost().getName() : type.getName();
        boolean isHolder = object instanceof AtomicReference
                || object instanceof AtomicReferenceArray
                || object instanceof Optional;
        boolean isOpaqueJdkObject = ReflectedClasses.isJdk(type) && DirectReferences.mayHideReferences(object);
        if (isOpaqueJdkObject && !type.isHidden() && !isHolder) {
            // The fields of a Duration or a Pattern cannot be read, but are printed.
            text += object.toString().replaceAll(IDENTITY_HASH, "");
        }
        return mix(text.hashCode(), ObjectHash.shallow(object));
    }

    /** Combines two hashes. {@link SplittableRandom} only serves to mix the bits. */
    private static long mix(long first, long second) {
        return new SplittableRandom(HASH_MULTIPLIER * first + second).nextLong();
    }
}
