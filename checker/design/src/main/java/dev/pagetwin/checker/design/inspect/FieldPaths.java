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
 * Gives a name to each object that a design (a user's class under test) can reach through its fields. Messages print
 * these names, which are called paths and look like Java expressions. For example, {@code saved[3].tags} is the field
 * {@code tags} of the element or map value at 3, and {@code taken{3}} is the member 3 of a set.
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

    /**
     * The way from a design's field to an object.
     *
     * @param text the path as a message prints it
     * @param isSetMember whether the object is a member of a set, so that the text already shows the object's value
     */
    record Path(String text, boolean isSetMember) {
        static Path ofField(String name) {
            return new Path(name, /* isSetMember= */ false);
        }

        Path field(String name) {
            return new Path(text + "." + name, /* isSetMember= */ false);
        }

        /** The path of a list's element at an index, or of a map's value at a key. */
        Path element(Object indexOrKey) {
            return new Path(text + "[" + indexOrKey + "]", /* isSetMember= */ false);
        }

        Path setMember(Object member) {
            return new Path(text + "{" + member + "}", /* isSetMember= */ true);
        }

        /** The path of an entry of the map or set at this path. The entry of a set has only a key. */
        Path entry(TableEntry entry) {
            String key = ObjectText.of(entry.key());
            return entry.value() == null ? setMember(key) : element(key);
        }
    }

    private record ObjectAtPath(Path path, Object object) {}

    private FieldPaths() {}

    /** Visits each reference below a field, outermost first. The visitor returns whether to look inside the object. */
    static void walk(Object design, Field field, BiPredicate<Path, Object> visitor) {
        Set<Object> seen = ObjectGraph.identitySet();
        Deque<ObjectAtPath> queue = new ArrayDeque<>();
        BiConsumer<Path, @Nullable Object> enqueue = (path, object) -> {
            if (object != null && !ObjectGraph.isOutsideDesignState(object, design)) {
                queue.add(new ObjectAtPath(path, object));
            }
        };
        enqueue.accept(Path.ofField(field.getName()), ReflectedClasses.read(field, design));
        while (!queue.isEmpty()) {
            ObjectAtPath next = queue.remove();
            if (visitor.test(next.path(), next.object()) && seen.add(next.object())) {
                boolean isTooLong = next.path().text().length() > MAX_PATH;
                Path path = isTooLong ? Path.ofField(field.getName() + "...#" + seen.size()) : next.path();
                forEachPart(path, next.object(), enqueue);
            }
        }
    }

    /** Visits the parts of an object, each with its own path. */
    private static void forEachPart(Path path, Object object, BiConsumer<Path, @Nullable Object> visitor) {
        if (ObjectText.isDescribedByFields(object)) {
            ReflectedClasses.fields(object.getClass())
                    .forEach(field -> visitor.accept(path.field(field.getName()), ReflectedClasses.read(field, object)));
        } else if (isTable(object)) {
            for (TableEntry entry : TableEntry.entriesOf(object)) {
                // The entry of a set has only a key.
                visitor.accept(path.entry(entry), entry.value() == null ? entry.key() : entry.value());
            }
            // A subclass of a table may have fields of its own.
            DirectReferences.userFieldsOfContainer(object)
                    .forEach(field -> visitor.accept(path.field(field.getName()), ReflectedClasses.read(field, object)));
        } else if (object instanceof BitSet bits) {
            bits.stream().forEach(bit -> visitor.accept(path.setMember(bit), bit));
        } else {
            // An array of one element, since the lambda cannot assign a local variable.
            int[] nextIndex = {0};
            DirectReferences.forEach(object, (label, child) -> {
                if (label.equals("element")) {
                    visitor.accept(path.element(nextIndex[0]++), child);
                } else {
                    visitor.accept(path.field(label), child);
                }
            });
        }
    }

    /**
     * Whether the object is a table: a library's map or set. Its parts are its entries, and not its internal fields.
     */
    static boolean isTable(Object object) {
        return !ObjectText.isDescribedByFields(object)
                && (object instanceof Map || object instanceof Set || EclipseTable.forClass(object.getClass()) != null);
    }
}
