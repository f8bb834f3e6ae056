package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import java.lang.reflect.RecordComponent;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Traverses states by reflection, so that reports need not know their fields. */
public final class ValueReader {
    private static final Pattern LONG_TAGS = Pattern.compile("[0-9a-f]{17,}");

    /** The text of each value so far. Successive states share most of their values, and one may have 4,096 tags. */
    private final Map<@Nullable Object, String> texts = new IdentityHashMap<>();

    private @Nullable Object previous;
    private String previousText = ValueText.text(null);

    /**
     * Flattens a state to text values by path, such as {@code mm A / pte v0}, including empty ones. A record without
     * map fields is one value.
     */
    public Map<String, String> parts(Record state) {
        Map<String, String> parts = new LinkedHashMap<>();
        parts("", state, parts);
        return parts;
    }

    private void parts(String path, Record record, Map<String, String> parts) {
        for (RecordComponent component : Records.components(record)) {
            Object value = Records.get(record, component);
            String name = TreeDiff.label(component);
            if (value instanceof IdMap<?, ?> map) {
                String singular = TreeDiff.ONE.getOrDefault(name, name);
                entries(path.isEmpty() ? singular : path + " / " + singular, map, parts);
            } else {
                part(path.isEmpty() ? name : path + " / " + name, value, parts);
            }
        }
    }

    private <K extends Id, V> void entries(String path, IdMap<K, V> map, Map<String, String> parts) {
        map.universe().forEach(id -> part(path + " " + id.symbol(), map.get(id), parts));
    }

    private void part(String path, @Nullable Object value, Map<String, String> parts) {
        if (value instanceof Record record && hasMaps(record)) {
            parts(path, record, parts);
        } else {
            parts.put(path, texts.computeIfAbsent(value, this::text));
        }
    }

    /** Neighbours are often equal, as free slots are. */
    private String text(@Nullable Object value) {
        if (!Objects.equals(value, previous)) {
            previous = value;
            previousText = LONG_TAGS.matcher(ValueText.text(value)).replaceAll(tags -> RunLengths.ofTags(tags.group()));
        }
        return previousText;
    }

    private static boolean hasMaps(Record record) {
        for (RecordComponent component : Records.components(record)) {
            if (component.getType() == IdMap.class) {
                return true;
            }
        }
        return false;
    }
}
