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
 * Hashes an object graph alike in every class loader: by values and class names, not identity hash codes. The hashes of
 * references are added up, so the order of a {@code Map} or {@code Set} has no effect, unless it is a linked one.
 */
final class PortableHash {
    private static final int HASH_MULTIPLIER = 1_000_003;

    private static final String IDENTITY_HASH = "@\\p{XDigit}+";

    private PortableHash() {}

    static long of(@Nullable Object start) {
        Set<Object> seen = ObjectGraph.identitySet();
        Map<Object, Long> level = new IdentityHashMap<>();
        long[] sum = {enqueueAndHash(start, /* pathHash= */ 0, level)};
        while (!level.isEmpty()) {
            Map<Object, Long> nextLevel = new IdentityHashMap<>();
            level.forEach((parent, parentPathHash) -> {
                boolean isFirstVisit = seen.add(parent);
                if (isFirstVisit) {
                    forEachChild(parent, (child, label) -> {
                        long childPathHash = mix(parentPathHash, label);
                        sum[0] += enqueueAndHash(child, childPathHash, nextLevel);
                    });
                }
            });
            level = nextLevel;
        }
        return sum[0];
    }

    /** Returns the reference's contribution to the sum. The hashes of several paths to an object are added up. */
    private static long enqueueAndHash(@Nullable Object object, long pathHash, Map<Object, Long> level) {
        if (object == null || Loggers.isLogger(object.getClass())) {
            return 0;
        }
        level.merge(object, pathHash, Long::sum);
        return mix(pathHash, shallow(object));
    }

    /** A label is the child's position or, in an unordered map or set, its key's hash (inverted for a value). */
    private static void forEachChild(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
        boolean ordered = parent instanceof LinkedHashMap || parent instanceof LinkedHashSet;
        if (!ordered && (parent instanceof Map || parent instanceof Set)) {
            for (TableEntry entry : TableEntry.entriesOf(parent)) {
                long label = ObjectHash.exact(entry.key(), /* design= */ null).value();
                visitor.accept(entry.key(), label);
                visitor.accept(entry.value(), ~label);
            }
        } else {
            long[] position = {0};
            DirectReferences.forEach(parent, (name, child) -> visitor.accept(child, position[0]++));
        }
    }

    /** A lambda's hidden class has no stable name, so the name of the class that contains it is used. */
    private static long shallow(Object object) {
        Class<?> type = object.getClass();
        String text = type.isHidden() ? type.getNestHost().getName() : type.getName();
        // These only wrap other objects, which the walk visits as their children.
        boolean isWrapper = object instanceof AtomicReference
                || object instanceof AtomicReferenceArray
                || object instanceof Optional;
        boolean isOpaqueJdkObject = ReflectedClasses.isJdk(type) && DirectReferences.mayHideReferences(object);
        if (isOpaqueJdkObject && !type.isHidden() && !isWrapper) {
            // Reflection cannot read the fields of a Duration or a Pattern, but toString shows their values.
            text += object.toString().replaceAll(IDENTITY_HASH, "");
        }
        return mix(text.hashCode(), ObjectHash.shallow(object));
    }

    /** {@link SplittableRandom} only serves to mix the bits. */
    private static long mix(long first, long second) {
        return new SplittableRandom(HASH_MULTIPLIER * first + second).nextLong();
    }
}
