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
 * names of classes, but no identity hash codes. {@link TestStaticsCheck} uses it to compare a static field with its
 * copy in a reloaded class.
 *
 * <p>Each reference in the graph contributes a hash of its target and of its <em>path</em>, the chain of references
 * that leads to it from the start. The contributions are added up. So the order in which a {@code Map} or {@code Set}
 * lists its entries has no effect, except for a {@link LinkedHashMap} or {@link LinkedHashSet}.
 */
final class PortableHash {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Matches the identity hash code in the text of {@code Object.toString}. */
    private static final String IDENTITY_HASH = "@\\p{XDigit}+";

    private PortableHash() {}

    /** Hashes everything that is reachable from an object. The walk is breadth first, one level at a time. */
    static long of(@Nullable Object start) {
        Set<Object> seen = ObjectGraph.identitySet();
        // The objects of the current level, each with the hash of its path.
        Map<Object, Long> level = new IdentityHashMap<>();
        // An array of one element, since the lambda cannot assign a local variable.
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

    /**
     * Adds the target of a reference to a level, and returns the reference's contribution to the sum. If several paths
     * reach the object on that level, their hashes are added up. Null and loggers are ignored.
     */
    private static long enqueueAndHash(@Nullable Object object, long pathHash, Map<Object, Long> level) {
        if (object == null || Loggers.isLogger(object.getClass())) {
            return 0;
        }
        level.merge(object, pathHash, Long::sum);
        return mix(pathHash, shallow(object));
    }

    /**
     * Visits each child with a label: a number that identifies the reference to it. Usually the label is the child's
     * position. In an unordered map or set, a key is labelled with its hash, and its value with that hash inverted.
     */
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

    /**
     * A hash of the object's class and its own value, without its children. A lambda has a hidden class, whose name is
     * not stable. So the name of the class that contains the lambda is used instead.
     */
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

    /** Combines two hashes. {@link SplittableRandom} only serves to mix the bits. */
    private static long mix(long first, long second) {
        return new SplittableRandom(HASH_MULTIPLIER * first + second).nextLong();
    }
}
