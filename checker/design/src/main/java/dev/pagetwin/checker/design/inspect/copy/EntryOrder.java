package dev.pagetwin.checker.design.inspect.copy;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sorts a hash table's entries independently of addresses and history, since an exhaustive search compares saved states
 * byte by byte. Keys are sorted by a hash of their contents, and ties by {@link #pathHash}.
 */
final class EntryOrder {
    private static final int MULTIPLIER = 31;

    private final Object design;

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
                : ObjectHash.exact(object, design).value();
    }

    /**
     * Hashes each object of a design by where it is, such as {@code buffers[0]}, and not by its contents. The hashes of
     * several references are added up, so the order of a hash table has no effect.
     */
    private long pathHash(@Nullable Object object) {
        if (pathHashes.isEmpty()) {
            hashAllObjects();
        }
        return object == null ? 0 : pathHashes.getOrDefault(object, 0L);
    }

    private void hashAllObjects() {
        pathHashes.put(design, 0L);
        List<Object> level = List.of(design);
        while (!level.isEmpty()) {
            Map<Object, Long> childHashes = hashChildrenOf(level);
            List<Object> newlyFound = new ArrayList<>(childHashes.keySet());
            newlyFound.removeIf(pathHashes::containsKey);
            childHashes.forEach((child, hash) -> pathHashes.merge(child, hash, Long::sum));
            level = newlyFound;
        }
    }

    private Map<Object, Long> hashChildrenOf(List<Object> parents) {
        Map<Object, Long> childHashes = new IdentityHashMap<>();
        for (Object parent : parents) {
            long parentHash = pathHashes.getOrDefault(parent, 0L);
            for (Reference reference : referencesFrom(parent)) {
                Object child = reference.child();
                if (child != null && !ObjectGraph.isOutsideDesignState(child, design)) {
                    childHashes.merge(child, mix(parentHash, reference.label()), Long::sum);
                }
            }
        }
        return childHashes;
    }

    private static long mix(long parentHash, long label) {
        // SplittableRandom only serves to scramble the bits.
        return new SplittableRandom(MULTIPLIER * parentHash + label).nextLong();
    }

    private List<Reference> referencesFrom(Object parent) {
        if (HashTableSerializer.isUnordered(parent.getClass())) {
            return referencesFromHashTable(parent);
        }
        List<Reference> references = new ArrayList<>();
        if (parent instanceof Object[] || ReflectedClasses.isJdk(parent.getClass())) {
            DirectReferences.forEach(parent, (name, child) -> references.add(new Reference(child, references.size())));
        } else {
            for (Field field : ReflectedClasses.fields(parent.getClass())) {
                references.add(new Reference(ReflectedClasses.read(field, parent), references.size()));
            }
        }
        return references;
    }

    /**
     * A hash table has no stable positions, so a value is labelled with its key's contents, and a key with its value's,
     * inverted to tell the two apart.
     */
    private List<Reference> referencesFromHashTable(Object table) {
        List<Reference> references = new ArrayList<>();
        for (TableEntry entry : TableEntry.entriesOf(table)) {
            references.add(new Reference(entry.key(), ~contentHash(entry.value())));
            references.add(new Reference(entry.value(), contentHash(entry.key())));
        }
        return references;
    }

    private record Reference(@Nullable Object child, long label) {}
}
