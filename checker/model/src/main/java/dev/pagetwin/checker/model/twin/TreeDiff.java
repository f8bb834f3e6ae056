package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.StatePath.Part;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.checker.model.twin.text.Records;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.lang.reflect.RecordComponent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Compares two states field by field. Each differing leaf becomes a {@link Difference}, in declaration order. */
final class TreeDiff {
    /** How a path names an entry of a map: the entry v0 of {@code ptes} becomes "pte v0". */
    static final Map<String, String> ENTRY_LABELS = Map.ofEntries(
            Map.entry("mms", "mm"),
            Map.entry("vmas", "vma"),
            Map.entry("ptes", "pte"),
            Map.entry("leaves", "pmd"),
            Map.entry("folios", "folio"),
            Map.entry("pages", "page"),
            Map.entry("slots", "slot"),
            Map.entry("devices", "swap device"),
            Map.entry("entries", "offset"),
            Map.entry("references", "refcount of"),
            Map.entry("mappings", "mapcount of"),
            Map.entry("users", "swap count of"),
            Map.entry("storageUsers", "user count of block"));

    /** Labels of fields whose Java name would be unclear in a report. */
    private static final Map<String, String> LABELS = Map.of(
            "leakedTags", StatePath.LEAKED_TAGS,
            "ghost", "expected",
            "to", "destination",
            "waits", "needsTagStorage");

    private final List<Difference> found = new ArrayList<>();

    /** The keys of the map entries that are being compared, outermost first. */
    private final Deque<Id> keys = new ArrayDeque<>();

    private TreeDiff() {}

    public static List<Difference> between(Record spec, Record impl) {
        TreeDiff diff = new TreeDiff();
        diff.compareRecords(List.of(), spec, impl);
        return diff.found;
    }

    static String label(RecordComponent component) {
        return LABELS.getOrDefault(component.getName(), component.getName());
    }

    private void compareRecords(List<Part> path, Record spec, Record impl) {
        for (RecordComponent component : Records.components(spec)) {
            Part field = new Part(label(component), "");
            compareValues(path, field, Records.get(spec, component), Records.get(impl, component));
        }
    }

    private void compareValues(List<Part> path, Part part, @Nullable Object spec, @Nullable Object impl) {
        if (Objects.equals(spec, impl)) {
            return;
        }
        if (spec instanceof IdMap<?, ?> specMap && impl instanceof IdMap<?, ?> implMap) {
            // The map gets no part of its own in the path. Only its entries do.
            String entryLabel = ENTRY_LABELS.getOrDefault(part.toString(), part.toString());
            compareMaps(path, entryLabel, specMap, implMap);
            return;
        }
        List<Part> childPath = new ArrayList<>(path);
        childPath.add(part);
        // An id is a record too, but is shown whole, as in "p0". Records of different types have no common fields.
        boolean isLeaf = spec instanceof Id || spec == null || impl == null || spec.getClass() != impl.getClass();
        if (!isLeaf && spec instanceof Record specRecord && impl instanceof Record implRecord) {
            compareRecords(childPath, specRecord, implRecord);
        } else {
            boolean isLeak = childPath.get(0).label().equals(StatePath.LEAKED_TAGS);
            StatePath place = StatePath.of(childPath, keys, isLeak);
            found.add(Difference.of(place, ValueText.text(spec), ValueText.text(impl), ObjectSymbols.ofValue(impl)));
        }
    }

    private void compareMaps(List<Part> path, String entryLabel, IdMap<?, ?> spec, IdMap<?, ?> impl) {
        for (int i = 0; i < spec.universe().size(); i++) {
            Id key = spec.universe().get(i);
            keys.addLast(key);
            compareValues(path, new Part(entryLabel, key.symbol()), value(spec, i), value(impl, i));
            keys.removeLast();
        }
    }

    private static <K extends Id, V> @Nullable V value(IdMap<K, V> map, int index) {
        return map.get(map.universe().get(index));
    }
}
