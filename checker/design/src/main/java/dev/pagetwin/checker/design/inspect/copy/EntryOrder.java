package dev.pagetwin.checker.design.inspect.copy;

import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.Comparator;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sorts a hash table's entries independently of addresses and history, since an exhaustive search compares saved states
 * byte by byte. Keys are sorted by a hash of their contents, and ties by {@link PathHashes}.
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
