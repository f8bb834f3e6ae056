package dev.pagetwin.checker.design.inspect.copy;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sorts the entries of a design's hash tables in an order that does not depend on addresses or on the history of the
 * table. An exhaustive search compares saved states byte by byte, so equal tables must be written in the same order.
 *
 * <p>Entries are sorted by the key's <em>content hash</em>. But two keys can have equal contents, such as two buffers
 * with the same tags. Those keys are sorted by their <em>path hash</em>, which covers the chains of references that
 * lead from the design to the key. For example, one buffer may also be at {@code buffers[0]}, and the other at
 * {@code buffers[1]}.
 */
final class EntryOrder {
    private static final int PATH_MULTIPLIER = 31;

    private final Object design;

    /**
     * The path hash of each object of the design: the sum of the hashes of the paths to it. Empty until two keys of the
     * current state have the same content hash.
     */
    private final Map<Object, Long> pathHashes = new IdentityHashMap<>();

    EntryOrder(Object design) {
        this.design = design;
    }

    /** Must be called when the design's state may have changed. */
    void reset() {
        pathHashes.clear();
    }

    List<TableEntry> sorted(Object table) {
        List<TableEntry> entries = TableEntry.entriesOf(table);
        entries.sort(Comparator.comparingLong((TableEntry entry) -> contentHash(entry.key()))
                .thenComparingLong(entry -> pathHash(entry.key())));
        return entries;
    }

    private long contentHash(@Nullable Object object) {
        return object instanceof Integer || object instanceof Long
                ? ((Number) object).longValue()
                : ObjectHash.deep(object, design);
    }

    private long pathHash(@Nullable Object key) {
        if (pathHashes.isEmpty()) {
            computePathHashes();
        }
        return key == null ? 0 : pathHashes.getOrDefault(key, 0L);
    }

    /**
     * Fills {@link #pathHashes} by a breadth-first walk from the design, one level at a time. Within a level, hashes
     * are only added up, so the result does not depend on the order in which a table lists its entries.
     */
    private void computePathHashes() {
        pathHashes.put(design, 0L);
        List<Object> level = List.of(design);
        while (!level.isEmpty()) {
            // The children of this level's objects, each with the sum of the hashes of the new paths to it.
            Map<Object, Long> children = new IdentityHashMap<>();
            for (Object parent : level) {
                long parentHash = pathHashes.getOrDefault(parent, 0L);
                // The label is a number that tells the parent's references apart, such as an array index.
                forEachChild(parent, (child, label) -> {
                    if (child != null && !ObjectGraph.isOutsideDesignState(child, design)) {
                        // SplittableRandom only serves to mix the bits.
                        long childHash = new SplittableRandom(PATH_MULTIPLIER * parentHash + label).nextLong();
                        children.merge(child, childHash, Long::sum);
                    }
                });
            }
            // The next level has only the children that were not seen before. But every child gets its new paths added.
            List<Object> nextLevel = new ArrayList<>(children.keySet());
            nextLevel.removeIf(pathHashes::containsKey);
            children.forEach((child, hash) -> pathHashes.merge(child, hash, Long::sum));
            level = nextLevel;
        }
    }

    /**
     * Visits each object that the parent refers to, with a label: a number that identifies the reference. Usually the
     * label is the child's position. A hash table has no stable positions. There, a value is labelled with the hash of
     * its key, and a key with the hash of its value. The key's label is inverted, to tell keys from values.
     */
    private void forEachChild(Object parent, ObjLongConsumer<@Nullable Object> visitor) {
        // An array of one element, since the lambdas cannot assign a local variable.
        long[] position = {0};
        if (HashTableSerializer.isUnordered(parent.getClass())) {
            for (TableEntry entry : TableEntry.entriesOf(parent)) {
                visitor.accept(entry.key(), ~contentHash(entry.value()));
                visitor.accept(entry.value(), contentHash(entry.key()));
            }
        } else if (parent instanceof Object[] || ReflectedClasses.isJdk(parent.getClass())) {
            DirectReferences.forEach(parent, (name, child) -> visitor.accept(child, position[0]++));
        } else {
            ReflectedClasses.fields(parent.getClass())
                    .forEach(field -> visitor.accept(ReflectedClasses.read(field, parent), position[0]++));
        }
    }
}
