package dev.pagetwin.checker.design.inspect;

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
 * A hash by which two loads of a class can compare their objects. It covers values and the names of classes, but no
 * addresses.
 */
final class PortableHash {
    private PortableHash() {}

    /**
     * Sums a hash of each object and the path to it. It goes level by level, so the order within a hash table has no
     * effect.
     */
    static long of(@Nullable Object start) {
        Set<Object> seen = ObjectGraph.identitySet();
        Map<Object, Long> level = new IdentityHashMap<>();
        long[] sum = {visit(start, 0, level)};
        while (!level.isEmpty()) {
            Map<Object, Long> next = new IdentityHashMap<>();
            level.forEach((parent, path) -> {
                if (seen.add(parent)) {
                    children(parent, (child, label) -> sum[0] += visit(child, mix(path, label), next));
                }
            });
            level = next;
        }
        return sum[0];
    }

    private static long visit(@Nullable Object object, long path, Map<Object, Long> level) {
        if (object == null || Loggers.isLogger(object.getClass())) {
            return 0;
        }
        level.merge(object, path, Long::sum);
        return mix(path, shallow(object));
    }

    /** A child's label is its position or, in a table without an order, its key. */
    private static void children(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
        boolean ordered = parent instanceof LinkedHashMap || parent instanceof LinkedHashSet;
        if (!ordered && (parent instanceof Map || parent instanceof Set)) {
            for (TableEntry entry : TableEntry.of(parent)) {
                long label = ObjectGraph.hash(entry.key(), null);
                visitor.accept(entry.key(), label);
                visitor.accept(entry.value(), ~label);
            }
        } else {
            long[] position = {0};
            ObjectGraph.children(parent, (name, child) -> visitor.accept(child, position[0]++));
        }
    }

    private static long shallow(Object object) {
        Class<?> type = object.getClass();
        String text = type.isHidden() ? type.getNestHost().getName() : type.getName();
        boolean isHolder = object instanceof AtomicReference
                || object instanceof AtomicReferenceArray
                || object instanceof Optional;
        if (ObjectGraph.isJdk(type) && ObjectGraph.isOpaque(object) && !type.isHidden() && !isHolder) {
            // The fields of a Duration or a Pattern cannot be read, but are printed.
            text += object.toString().replaceAll("@\\p{XDigit}+", "");
        }
        return mix(text.hashCode(), ObjectGraph.shallowHash(object));
    }

    private static long mix(long first, long second) {
        return new SplittableRandom(1_000_003 * first + second).nextLong();
    }
}
