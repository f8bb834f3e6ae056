package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.EclipseTable;
import dev.pagetwin.checker.design.inspect.graph.Label;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Names the objects that a design's fields lead to. For example, {@code saved[3].tags} is the field {@code tags} of the
 * element or map value at 3, and {@code taken{3}} is the member 3 of a set.
 */
final class FieldPaths {
    /** Puts {@code saved[9]} before {@code saved[10]}. */
    static final Comparator<String> ORDER =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    /** In characters. Deeper objects, such as the nodes of a long list, get a number, as in {@code head...#57}. */
    private static final int MAX_PATH = 100;

    /** The text of a set member's path already shows its value. */
    record Path(String text, boolean isSetMember) {
        static Path ofField(String name) {
            return new Path(name, /* isSetMember= */ false);
        }

        Path field(String name) {
            return new Path(text + "." + name, /* isSetMember= */ false);
        }

        Path element(Object indexOrKey) {
            return new Path(text + "[" + indexOrKey + "]", /* isSetMember= */ false);
        }

        Path setMember(Object member) {
            return new Path(text + "{" + member + "}", /* isSetMember= */ true);
        }

        Path entry(TableEntry entry) {
            String key = ObjectText.of(entry.key());
            return entry.value() == null ? setMember(key) : element(key);
        }
    }

    private record ObjectAtPath(Path path, Object object) {}

    private final Object design;

    private final Deque<ObjectAtPath> queue = new ArrayDeque<>();

    private FieldPaths(Object design) {
        this.design = design;
    }

    /**
     * Breadth first. Visits an object once per path, but its parts only once, and only if {@code visitor} returns true.
     */
    static void walk(Object design, Field field, BiPredicate<Path, Object> visitor) {
        new FieldPaths(design).walkFrom(field, visitor);
    }

    private void walkFrom(Field field, BiPredicate<Path, Object> visitor) {
        Set<Object> opened = ObjectGraph.identitySet();
        enqueue(Path.ofField(field.getName()), ReflectedClasses.read(field, design));
        while (!queue.isEmpty()) {
            ObjectAtPath next = queue.remove();
            boolean wantsParts = visitor.test(next.path(), next.object());
            if (wantsParts && opened.add(next.object())) {
                boolean isTooLong = next.path().text().length() > MAX_PATH;
                Path path = isTooLong ? Path.ofField(field.getName() + "...#" + opened.size()) : next.path();
                enqueueParts(path, next.object());
            }
        }
    }

    private void enqueueParts(Path path, Object object) {
        if (ObjectText.isDescribedByFields(object)) {
            enqueueFields(path, object, ReflectedClasses.fields(object.getClass()));
        } else if (isTable(object)) {
            for (TableEntry entry : TableEntry.entriesOf(object)) {
                enqueue(path.entry(entry), entry.value() == null ? entry.key() : entry.value());
            }
            // The user's subclass of a map or set may have fields of its own.
            enqueueFields(path, object, DirectReferences.userFieldsOfContainer(object));
        } else if (object instanceof BitSet bits) {
            bits.stream().forEach(bit -> enqueue(path.setMember(bit), bit));
        } else {
            enqueueContents(path, object);
        }
    }

    private void enqueueFields(Path path, Object object, List<Field> fields) {
        for (Field field : fields) {
            enqueue(path.field(SourceNames.of(field)), ReflectedClasses.read(field, object));
        }
    }

    private void enqueueContents(Path path, Object container) {
        AtomicInteger nextIndex = new AtomicInteger();
        DirectReferences.forEach(container, (label, child) -> {
            boolean isElement = label.equals(Label.ELEMENT);
            enqueue(isElement ? path.element(nextIndex.getAndIncrement()) : pathOfPart(path, container, label), child);
        });
    }

    /** The user knows the parts of a JDK class only by the methods that return them. */
    private static Path pathOfPart(Path path, Object container, Label label) {
        if (label.equals(Label.ARRAY) && (container instanceof ByteBuffer || container instanceof MemorySegment)) {
            return path;
        }
        if (!label.isContent()) {
            return path.field(label.name());
        }
        if (container instanceof Map.Entry) {
            return path.field(label.equals(Label.KEY) ? "getKey()" : "getValue()");
        }
        return path.field("get()");
    }

    private void enqueue(Path path, @Nullable Object object) {
        if (object != null && !ObjectGraph.isOutsideDesignState(object, design)) {
            queue.add(new ObjectAtPath(path, object));
        }
    }

    static boolean isTable(Object object) {
        return !ObjectText.isDescribedByFields(object)
                && (object instanceof Map || object instanceof Set || EclipseTable.forClass(object.getClass()) != null);
    }
}
