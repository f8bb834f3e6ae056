package dev.pagetwin.checker.design.inspect;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Orders the entries of a design's hash tables without their hash codes, so that equal states are saved alike. Keys
 * with equal contents, such as two buffers with the same tags, are told apart by the places that refer to them.
 */
final class EntryOrder {
    private final Object design;

    /** For each object, the sum of the hashes of the paths to it. Empty until two keys of this state tie. */
    private final Map<Object, Long> referrers = new IdentityHashMap<>();

    EntryOrder(Object design) {
        this.design = design;
    }

    /** Must be called when the design's state may have changed. */
    void reset() {
        referrers.clear();
    }

    List<TableEntry> sorted(Object table) {
        List<TableEntry> entries = TableEntry.of(table);
        entries.sort(Comparator.comparingLong((TableEntry entry) -> contents(entry.key()))
                .thenComparingLong(entry -> referrers(entry.key())));
        return entries;
    }

    private long contents(@Nullable Object object) {
        return object instanceof Integer || object instanceof Long
                ? ((Number) object).longValue()
                : ObjectGraph.hash(object, design);
    }

    private long referrers(@Nullable Object key) {
        if (referrers.isEmpty()) {
            walk();
        }
        return key == null ? 0 : referrers.getOrDefault(key, 0L);
    }

    /** Goes level by level, so that no sum depends on the order within a table. */
    private void walk() {
        referrers.put(design, 0L);
        List<Object> level = List.of(design);
        while (!level.isEmpty()) {
            Map<Object, Long> reached = new IdentityHashMap<>();
            for (Object parent : level) {
                long path = referrers.getOrDefault(parent, 0L);
                children(parent, (child, label) -> {
                    if (child != null && !ObjectGraph.isOutside(child, design)) {
                        reached.merge(child, new SplittableRandom(31 * path + label).nextLong(), Long::sum);
                    }
                });
            }
            List<Object> next = new ArrayList<>(reached.keySet());
            next.removeIf(referrers::containsKey);
            reached.forEach((child, paths) -> referrers.merge(child, paths, Long::sum));
            level = next;
        }
    }

    /** A child's label is its position or, in a hash table, the other half of its entry. */
    private void children(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
        long[] position = {0};
        if (ExactKryo.isUnordered(parent.getClass())) {
            for (TableEntry entry : TableEntry.of(parent)) {
                visitor.accept(entry.key(), ~contents(entry.value()));
                visitor.accept(entry.value(), contents(entry.key()));
            }
        } else if (parent instanceof Object[] || ObjectGraph.isJdk(parent.getClass())) {
            ObjectGraph.children(parent, (name, child) -> visitor.accept(child, position[0]++));
        } else {
            ObjectGraph.fields(parent.getClass())
                    .forEach(field -> visitor.accept(ObjectGraph.read(field, parent), position[0]++));
        }
    }
}
