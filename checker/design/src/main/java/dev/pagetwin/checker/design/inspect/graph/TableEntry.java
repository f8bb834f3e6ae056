package dev.pagetwin.checker.design.inspect.graph;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A key and its value in a map, or an element of a set with the value null. */
public record TableEntry(@Nullable Object key, @Nullable Object value) {
    public static List<TableEntry> entriesOf(Object table) {
        List<TableEntry> entries = new ArrayList<>();
        EclipseTable eclipse = EclipseTable.forClass(table.getClass());
        if (table instanceof Map<?, ?> map) {
            map.forEach((key, value) -> entries.add(new TableEntry(key, value)));
        } else if (table instanceof Set<?> set) {
            set.forEach(element -> entries.add(new TableEntry(element, null)));
        } else if (eclipse != null) {
            entries.addAll(eclipse.primitiveEntries(table));
        }
        return entries;
    }
}
