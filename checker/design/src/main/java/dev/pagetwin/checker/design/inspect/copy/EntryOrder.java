package dev.pagetwin.checker.design.inspect.copy;

import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.Comparator;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sorts the entries of a design's hash tables in an order that does not depend on addresses or on the history of the
 * table. An exhaustive search compares saved states byte by byte, so equal tables must be written in the same order.
 *
 * <p>Entries are sorted by a hash of the key's contents. But two keys can have equal contents, such as two buffers
 * with the same tags. Those keys are sorted by where else the design refers to them ({@link PathHashes}). For example,
 * one buffer may also be at {@code buffers[0]}, and the other at {@code buffers[1]}.
 */
final class EntryOrder {
    private final Object design;
    private final PathHashes pathHashes;

    EntryOrder(Object design) {
        this.design = design;
        this.pathHashes = new PathHashes(design, object -> contentHash(object, design));
    }

    /** Must be called when the design's state may have changed. */
    void reset() {
        pathHashes.reset();
    }

    List<TableEntry> sorted(Object table) {
        List<TableEntry> entries = TableEntry.entriesOf(table);
        entries.sort(Comparator.comparingLong((TableEntry entry) -> contentHash(entry.key(), design))
                .thenComparingLong(entry -> pathHashes.of(entry.key())));
        return entries;
    }

    private static long contentHash(@Nullable Object object, Object design) {
        return object instanceof Integer || object instanceof Long
                ? ((Number) object).longValue()
                : ObjectHash.exact(object, design).value();
    }
}
