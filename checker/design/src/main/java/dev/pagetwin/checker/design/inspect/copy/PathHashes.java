package dev.pagetwin.checker.design.inspect.copy;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Hashes each object of a design (the implementation under test) by where it is, and not by what it contains. For
 * example, the objects at {@code buffers[0]} and {@code buffers[1]} get different hashes even if they are equal.
 * {@link EntryOrder} uses this to break ties.
 *
 * <p>The design itself has the hash 0. A reference from a parent to a child gives the child a hash that mixes the
 * parent's hash with the reference's label, such as an array index. If several references lead to an object, their
 * hashes are added up. So the result does not depend on the order in which a hash table lists its entries.
 */
final class PathHashes {
    private static final int MULTIPLIER = 31;

    /** A reference to a child. The label tells it from the parent's other references. */
    private record Reference(@Nullable Object child, long label) {}

    private final Object design;

    /** Hashes an object by what it contains. */
    private final ToLongFunction<@Nullable Object> contentHash;

    /** The hash of each object. Empty until the first hash is asked for. */
    private final Map<Object, Long> hashes = new IdentityHashMap<>();

    PathHashes(Object design, ToLongFunction<@Nullable Object> contentHash) {
        this.design = design;
        this.contentHash = contentHash;
    }

    /** Must be called when the design's state may have changed. */
    void reset() {
        hashes.clear();
    }

    long of(@Nullable Object object) {
        if (hashes.isEmpty()) {
            hashAllObjects();
        }
        return object == null ? 0 : hashes.getOrDefault(object, 0L);
    }

    /** Fills {@link #hashes} by a breadth-first walk from the design, one level at a time. */
    private void hashAllObjects() {
        hashes.put(design, 0L);
        List<Object> level = List.of(design);
        while (!level.isEmpty()) {
            Map<Object, Long> childHashes = hashChildrenOf(level);
            List<Object> newlyFound = new ArrayList<>(childHashes.keySet());
            newlyFound.removeIf(hashes::containsKey);
            childHashes.forEach((child, hash) -> hashes.merge(child, hash, Long::sum));
            level = newlyFound;
        }
    }

    /** Returns each child of the parents, with the sum of the hashes of their references to it. */
    private Map<Object, Long> hashChildrenOf(List<Object> parents) {
        Map<Object, Long> childHashes = new IdentityHashMap<>();
        for (Object parent : parents) {
            long parentHash = hashes.getOrDefault(parent, 0L);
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

    /** The references of an object. Except in an unordered hash table, their labels are their positions: 0, 1, 2... */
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
     * A hash table has no stable positions. So a value is labelled with the contents of its key, and a key with the
     * contents of its value. The key's label is inverted, to tell keys from values.
     */
    private List<Reference> referencesFromHashTable(Object table) {
        List<Reference> references = new ArrayList<>();
        for (TableEntry entry : TableEntry.entriesOf(table)) {
            references.add(new Reference(entry.key(), ~contentHash.applyAsLong(entry.value())));
            references.add(new Reference(entry.value(), contentHash.applyAsLong(entry.key())));
        }
        return references;
    }
}
