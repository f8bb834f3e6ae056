package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.EclipseTable;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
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

    private record ObjectAtPath(String path, Object object) {}

    private FieldPaths() {}

    /** Visits each reference below a field, outermost first. The visitor returns whether to look inside the object. */
    static void walk(Object design, Field field, BiPredicate<String, Object> visitor) {
        Set<Object> seen = ObjectGraph.identitySet();
        Deque<ObjectAtPath> queue = new ArrayDeque<>();
        BiConsumer<String, @Nullable Object> enqueue = (path, object) -> {
            if (object != null && !ObjectGraph.isOutsideDesignState(object, design)) {
                queue.add(new ObjectAtPath(path, object));
            }
        };
        enqueue.accept(field.getName(), ReflectedClasses.read(field, design));
        while (!queue.isEmpty()) {
            ObjectAtPath next = queue.remove();
            if (visitor.test(next.path(), next.object()) && seen.add(next.object())) {
                String path = next.path().length() > MAX_PATH ? field.getName() + "...#" + seen.size() : next.path();
                forEachPart(next.object(), (suffix, child) -> enqueue.accept(path + suffix, child));
            }
        }
    }

    /** Whether a path names the member of a set, as {@code taken{3}} does. */
    static boolean isSetMember(String path) {
        return path.endsWith("}");
    }

    /** Visits the parts of an object, each with the suffix that leads to it. */
    private static void forEachPart(Object object, BiConsumer<String, @Nullable Object> visitor) {
        if (ObjectText.isDescribedByFields(object)) {
            ReflectedClasses.fields(object.getClass())
                    .forEach(field -> visitor.accept("." + field.getName(), ReflectedClasses.read(field, object)));
        } else if (isTable(object)) {
            for (TableEntry entry : TableEntry.entriesOf(object)) {
                // The entry of a set has only a key.
                visitor.accept(pathSuffixOf(entry), entry.value() == null ? entry.key() : entry.value());
            }
            // A subclass of a table may have fields of its own.
            DirectReferences.userFieldsOfContainer(object)
                    .forEach(field -> visitor.accept("." + field.getName(), ReflectedClasses.read(field, object)));
        } else if (object instanceof BitSet bits) {
            bits.stream().forEach(bit -> visitor.accept("{" + bit + "}", bit));
        } else {
            // An array of one element, since the lambda cannot assign a local variable.
            int[] nextIndex = {0};
            DirectReferences.forEach(object, (label, child) -> {
                if (label.equals("element")) {
                    visitor.accept("[" + nextIndex[0]++ + "]", child);
                } else {
                    visitor.accept("." + label, child);
                }
            });
        }
    }

    /** Whether the object is a map or a set that is described by its entries, and not by its fields. */
    static boolean isTable(Object object) {
        return !ObjectText.isDescribedByFields(object)
                && (object instanceof Map || object instanceof Set || EclipseTable.forClass(object.getClass()) != null);
    }

    /** The end of an entry's path: the key in braces for a set, or in brackets for a map. */
    static String pathSuffixOf(TableEntry entry) {
        String key = ObjectText.of(entry.key());
        return entry.value() == null ? "{" + key + "}" : "[" + key + "]";
    }
}
