package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.StatePath.Part;
import dev.pagetwin.checker.model.twin.text.Records;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Structural diff of two records: lists the paths of differing fields in declaration order. */
final class TreeDiff {
    /** The label of one map entry, by the name of the map's field. */
    static final Map<String, String> ONE = Map.ofEntries(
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

    private TreeDiff() {}

    /** The differences between two records of one type. */
    public static List<Difference> between(Record spec, Record impl) {
        TreeDiff diff = new TreeDiff();
        diff.records(List.of(), spec, impl);
        return diff.found;
    }

    /** A field's name in a path. */
    static String label(RecordComponent component) {
        return LABELS.getOrDefault(component.getName(), component.getName());
    }

    private void records(List<Part> path, Record spec, Record impl) {
        for (RecordComponent component : Records.components(spec)) {
            Part field = new Part(label(component), "");
            values(path, field, Records.get(spec, component), Records.get(impl, component));
        }
    }

    private void values(List<Part> path, Part part, @Nullable Object spec, @Nullable Object impl) {
        if (Objects.equals(spec, impl)) {
            return;
        }
        if (spec instanceof IdMap<?, ?> s && impl instanceof IdMap<?, ?> i) {
            maps(path, ONE.getOrDefault(part.toString(), part.toString()), s, i);
            return;
        }
        List<Part> childPath = new ArrayList<>(path);
        childPath.add(part);
        boolean leaf = spec instanceof Id || spec == null || impl == null || spec.getClass() != impl.getClass();
        if (!leaf && spec instanceof Record s && impl instanceof Record i) {
            records(childPath, s, i);
        } else {
            found.add(new Difference(new StatePath(childPath), ValueText.text(spec), ValueText.text(impl)));
        }
    }

    private void maps(List<Part> path, String singular, IdMap<?, ?> spec, IdMap<?, ?> impl) {
        for (int i = 0; i < spec.universe().size(); i++) {
            String symbol = spec.universe().get(i).symbol();
            values(path, new Part(singular, symbol), value(spec, i), value(impl, i));
        }
    }

    private static <K extends Id, V> @Nullable V value(IdMap<K, V> map, int index) {
        return map.get(map.universe().get(index));
    }
}
