package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.TagStorageEnv;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.PrimitiveIterable;
import org.eclipse.collections.api.RichIterable;

/**
 * Walks the objects that a design refers to. The JDK's collections count by their elements, so spare capacity and
 * internal nodes are not seen.
 */
final class ObjectGraph {
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> c = type; c != null && !isJdk(c); c = c.getSuperclass()) {
                Stream.of(c.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                        .sorted(Comparator.comparing(Field::getName))
                        .forEach(fields::add);
            }
            return List.copyOf(fields);
        }
    };

    /**
     * Where an object is, whatever its key or index.
     *
     * @param field the design's field that leads there
     * @param path the way on, such as {@code .value.tags}. All nodes of a list or tree have the path of the first
     */
    record Place(Field field, String path) {
        /** Whether the way leads through a map, a collection or an array. */
        boolean isInContainer() {
            return path.contains(".key") || path.contains(".value") || path.contains(".element");
        }
    }

    private record Node(
            Object object, String path, @Nullable Node parent) {}

    private ObjectGraph() {}

    /** The instance fields of a class and its superclasses, up to the first of the JDK. */
    static List<Field> fields(Class<?> type) {
        return FIELDS.get(type);
    }

    static boolean isJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
    }

    static boolean isLibrary(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader != null && Thrown.LIBRARY_LOADER.equals(loader.getName());
    }

    /** Whether the object is the design itself, belongs to the kernel, or is a logger. */
    static boolean isOutside(Object object, @Nullable Object design) {
        return object == design
                || object instanceof ArchEnv
                || object instanceof PageTableEnv
                || object instanceof TagStorageEnv
                || object instanceof Geometry
                || Loggers.isLogger(object.getClass());
    }

    /** Whether the object can refer to others that a walk does not see. */
    static boolean isOpaque(Object object) {
        boolean container = object instanceof Map || object instanceof Collection;
        if (!isJdk(object.getClass())) {
            return container;
        }
        return !(container
                || object.getClass().isArray()
                || object instanceof Number
                || object instanceof String
                || object instanceof BitSet);
    }

    /** Reads a field. For a static one, {@code owner} may be anything. */
    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Visits every reference below a field of the design. */
    static void walk(Object design, Field field, BiConsumer<Place, Object> visitor) {
        walkFrom(read(field, design), design, (path, object) -> visitor.accept(new Place(field, path), object));
    }

    /**
     * Counts the objects at each place below a field of the design. A constant that fills the empty cells of an array
     * counts once, so that the count still follows the cells in use. If it holds nothing, it counts as little as null.
     */
    static Map<Place, Integer> count(Object design, Field field) {
        Map<Place, Integer> counts = new HashMap<>();
        Map<Place, Set<Object>> elements = new HashMap<>();
        walk(design, field, (place, object) -> {
            // Equal numbers are often the same object, by chance.
            boolean mayFillCells = place.path().endsWith(".element") && !(object instanceof Number);
            if (mayFillCells
                    && (holdsNothing(object)
                            || !elements.computeIfAbsent(place, key -> identitySet())
                                    .add(object))) {
                return;
            }
            counts.merge(place, 1, Integer::sum);
        });
        return counts;
    }

    static boolean holdsNothing(Object object) {
        return object instanceof Optional<?> optional && optional.isEmpty()
                || object.getClass().isArray() && Array.getLength(object) == 0;
    }

    private static void walkFrom(@Nullable Object start, @Nullable Object design, BiConsumer<String, Object> visitor) {
        Set<Object> seen = identitySet();
        Deque<Node> queue = new ArrayDeque<>();
        if (start != null) {
            queue.add(new Node(start, "", null));
        }
        while (!queue.isEmpty()) {
            Node node = queue.remove();
            if (isOutside(node.object(), design)) {
                continue;
            }
            visitor.accept(node.path(), node.object());
            if (!(node.object() instanceof Number) && seen.add(node.object())) {
                children(node.object(), (label, child) -> {
                    if (child != null) {
                        queue.add(below(node, label, child));
                    }
                });
            }
        }
    }

    static Set<Object> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }

    private static Node below(Node parent, String label, Object child) {
        for (Node above = parent; above != null; above = above.parent()) {
            if (above.object().getClass() == child.getClass()
                    && !fields(child.getClass()).isEmpty()
                    && !(child instanceof Iterable)) {
                return new Node(child, above.path(), above.parent());
            }
        }
        return new Node(child, parent.path() + "." + label, parent);
    }

    static void children(Object object, BiConsumer<String, @Nullable Object> visitor) {
        if (object instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                visitor.accept("key", key);
                visitor.accept("value", value);
            });
        } else if (object instanceof Collection || object instanceof RichIterable) {
            ((Iterable<?>) object).forEach(element -> visitor.accept("element", element));
        } else if (object instanceof PrimitiveIterable && EclipseTable.hasObjectKeys(object.getClass())) {
            // The table's arrays also hold markers for removed keys.
            for (TableEntry entry : TableEntry.of(object)) {
                visitor.accept("key", entry.key());
                visitor.accept("value", entry.value());
            }
        } else if (object instanceof Object[] array) {
            for (Object element : array) {
                visitor.accept("element", element);
            }
        } else if (object instanceof AtomicReferenceArray<?> array) {
            for (int i = 0; i < array.length(); i++) {
                visitor.accept("element", array.get(i));
            }
        } else if (object instanceof AtomicReference<?> reference) {
            visitor.accept("value", reference.get());
        } else if (object instanceof ThreadLocal<?> local) {
            visitor.accept("value", local.get());
        } else if (object instanceof ByteBuffer buffer && buffer.hasArray()) {
            visitor.accept("array", buffer.array());
        } else if (object instanceof Optional<?> optional) {
            visitor.accept("value", optional.orElse(null));
        } else {
            fields(object.getClass()).forEach(field -> visitor.accept(field.getName(), read(field, object)));
        }
        addedFields(object).forEach(field -> visitor.accept(field.getName(), read(field, object)));
        if (object instanceof SortedMap<?, ?> map) {
            visitor.accept("comparator", map.comparator());
        } else if (object instanceof SortedSet<?> set) {
            visitor.accept("comparator", set.comparator());
        } else if (object instanceof PriorityQueue<?> queue) {
            visitor.accept("comparator", queue.comparator());
        }
    }

    /** The fields that a map or a collection of the user's has besides its entries; none for any other object. */
    static List<Field> addedFields(Object object) {
        boolean container = object instanceof Map || object instanceof Collection;
        if (!container || !Thrown.isForeign(object.getClass())) {
            return List.of();
        }
        return fields(object.getClass()).stream()
                .filter(field -> Thrown.isForeign(field.getDeclaringClass()) && !field.isSynthetic())
                .toList();
    }

    /** A hash of an object and all that it refers to, short of the design. It does not depend on addresses. */
    static long hash(@Nullable Object start, @Nullable Object design) {
        long[] hash = {0};
        walkFrom(
                start, design, (path, object) -> hash[0] = hash[0] * 1_000_003 + path.hashCode() + shallowHash(object));
        return hash[0];
    }

    /** A hash of the values in the object itself. */
    static int shallowHash(Object object) {
        if (object.getClass().isArray() && !(object instanceof Object[])) {
            return Arrays.deepHashCode(new Object[] {object});
        }
        if (object instanceof BitSet
                || object instanceof ByteBuffer
                || object instanceof Boolean
                || object instanceof Character) {
            return object.hashCode();
        }
        if (object instanceof Random
                || object instanceof Semaphore
                || object instanceof AtomicIntegerArray
                || object instanceof AtomicLongArray) {
            return Arrays.hashCode(serialize(object, part -> {}));
        }
        boolean printsValue = object instanceof Number
                || object instanceof ByteArrayOutputStream
                || object instanceof CharSequence
                || object instanceof Enum
                || object instanceof AtomicBoolean;
        return printsValue ? object.toString().hashCode() : 0;
    }

    /**
     * Looks into an object of the JDK, whose fields cannot be read, by serialising it.
     *
     * @param visitor gets each object that it refers to. Those that are not serialisable or not of the JDK are left out
     *     of the result
     */
    static byte[] serialize(Object object, Consumer<Object> visitor) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new VisitingStream(bytes, visitor)) {
            out.writeObject(object);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static final class VisitingStream extends ObjectOutputStream {
        private final Consumer<Object> visitor;

        VisitingStream(OutputStream out, Consumer<Object> visitor) throws IOException {
            super(out);
            this.visitor = visitor;
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object part) {
            visitor.accept(part);
            return part instanceof Serializable && isJdk(part.getClass()) ? part : "";
        }
    }
}
