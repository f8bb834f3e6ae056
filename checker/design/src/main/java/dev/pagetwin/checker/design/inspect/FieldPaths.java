package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.EclipseTable;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Names the objects below a design's fields as its author would, for messages. For example, {@code saved[3].tags} is
 * the field {@code tags} of the element or map value at 3, and {@code taken{3}} is the member 3 of a set.
 */
final class FieldPaths {
    /** Puts {@code saved[9]} before {@code saved[10]}. */
    static final Comparator<String> ORDER =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    /**
     * A path of more characters than this is not extended. Deeper objects, such as the nodes of a long list, get a
     * number instead, as in {@code head...#57}.
     */
    private static final int MAX_PATH = 100;

    private static final int ENTRIES_NAMED = 4;

    private record Named(String path, Object object) {}

    private FieldPaths() {}

    /** Visits each reference below a field, outermost first. The visitor returns whether to look inside the object. */
    static void walk(Object design, Field field, BiPredicate<String, Object> visitor) {
        Set<Object> seen = ObjectGraph.identitySet();
        Deque<Named> queue = new ArrayDeque<>();
        BiConsumer<String, @Nullable Object> enqueue = (path, object) -> {
            if (object != null && !ObjectGraph.isOutsideDesignState(object, design)) {
                queue.add(new Named(path, object));
            }
        };
        enqueue.accept(field.getName(), ReflectedClasses.read(field, design));
        while (!queue.isEmpty()) {
            Named next = queue.remove();
            if (visitor.test(next.path(), next.object()) && seen.add(next.object())) {
                String path = next.path().length() > MAX_PATH ? field.getName() + "...#" + seen.size() : next.path();
                children(next.object(), (suffix, child) -> enqueue.accept(path + suffix, child));
            }
        }
    }

    /**
     * Names the first few objects that are at the given places below a field, such as {@code saved[3], saved[7]}, for a
     * leak report.
     */
    static String entriesAt(Object design, Field field, List<Place> places) {
        Set<Object> objects = ObjectGraph.identitySet();
        ObjectGraph.walk(design, field, (place, object) -> {
            if (places.contains(place) && !ObjectGraph.isEmptyPlaceholder(object)) {
                objects.add(object);
            }
        });
        // The path of each of those objects, with the text to print after it.
        Map<String, String> entries = new TreeMap<>(ORDER);
        walk(design, field, (path, object) -> {
            if (!objects.contains(object)) {
                if (isTable(object)) {
                    // The walk does not visit a map's keys, so look for the objects among them here.
                    for (TableEntry entry : TableEntry.of(object)) {
                        Object key = entry.key();
                        if (key != null && objects.contains(key)) {
                            entries.put(path + suffix(entry), "");
                        }
                    }
                }
                return true;
            }
            // Print the object's fields too: an index in a list says little, but a field may name the slot. A set's
            // member is an exception, since its path already shows its fields.
            boolean isSetMember = path.endsWith("}");
            boolean describe = !isSetMember && ObjectText.hasFields(object);
            entries.putIfAbsent(path, describe ? " = " + ObjectText.of(object) : "");
            return false;
        });
        List<String> names = entries.entrySet().stream()
                .map(entry -> entry.getKey() + entry.getValue())
                .toList();
        return names.isEmpty() ? "entries of the field " + field.getName() : Phrases.first(ENTRIES_NAMED, names);
    }

    /** Visits the parts of an object, each with the suffix that leads to it. */
    private static void children(Object object, BiConsumer<String, @Nullable Object> visitor) {
        if (ObjectText.hasFields(object)) {
            ReflectedClasses.fields(object.getClass())
                    .forEach(field -> visitor.accept("." + field.getName(), ReflectedClasses.read(field, object)));
        } else if (isTable(object)) {
            for (TableEntry entry : TableEntry.of(object)) {
                // The entry of a set has only a key.
                visitor.accept(suffix(entry), entry.value() == null ? entry.key() : entry.value());
            }
            // A subclass of a table may have fields of its own.
            DirectReferences.userFieldsOfContainer(object)
                    .forEach(field -> visitor.accept("." + field.getName(), ReflectedClasses.read(field, object)));
        } else if (object instanceof BitSet bits) {
            bits.stream().forEach(bit -> visitor.accept("{" + bit + "}", bit));
        } else {
            int[] index = {0};
            DirectReferences.forEach(
                    object,
                    (label, child) ->
                            visitor.accept(label.equals("element") ? "[" + index[0]++ + "]" : "." + label, child));
        }
    }

    private static boolean isTable(Object object) {
        return !ObjectText.hasFields(object)
                && (object instanceof Map || object instanceof Set || EclipseTable.of(object.getClass()) != null);
    }

    /** The end of an entry's path: the key in braces for a set, or in brackets for a map. */
    private static String suffix(TableEntry entry) {
        String key = ObjectText.of(entry.key());
        return entry.value() == null ? "{" + key + "}" : "[" + key + "]";
    }
}
