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
 * Walks, counts and hashes the Java objects that are reachable from the fields of a design (the implementation under
 * test), by reflection. The leak check uses this class to see whether a field keeps growing. The exhaustive search uses
 * it to copy a design's state.
 *
 * <p>A walk sees a map or a collection only as its elements, so spare capacity and internal nodes do not count. It
 * cannot read the fields of JDK classes, so {@link #children} has a case for each common container. A walk stops at
 * objects that are not part of the design's state, such as the kernel's services.
 */
final class ObjectGraph {
    private static final int HASH_MULTIPLIER = 1_000_003;

    /** Caches the result of {@link #fields}. Each class's fields are sorted by name, so that their order is fixed. */
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> owner = type; owner != null && !isJdk(owner); owner = owner.getSuperclass()) {
                Stream.of(owner.getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
                        .sorted(Comparator.comparing(Field::getName))
                        .forEach(fields::add);
            }
            return List.copyOf(fields);
        }
    };

    /**
     * Says where an object is found, by the route from a field of the design to the object. The route leaves out keys
     * and indexes, so many objects share a place.
     *
     * <p>For example, take a field {@code Map<Integer, Entry> saved}, where {@code Entry} has a field {@code tags}. The
     * {@code tags} of all entries are at the same place: its field is {@code saved}, and its path is
     * {@code .value.tags}.
     *
     * @param field the design's field at which the path starts
     * @param path the references followed from there, each after a dot. A reference is a field's name, or "key",
     *     "value" or "element" for the contents of a container
     */
    record Place(Field field, String path) {
        /** Whether the path leads through a map, a collection or an array. */
        boolean isInContainer() {
            return path.contains(".key") || path.contains(".value") || path.contains(".element");
        }
    }

    /** An object that a walk has reached, with its path and the node through which it was reached. */
    private record Node(
            Object object, String path, @Nullable Node parent) {}

    private ObjectGraph() {}

    /** The instance fields of a class and its superclasses, without the superclasses from the JDK. */
    static List<Field> fields(Class<?> type) {
        return FIELDS.get(type);
    }

    static boolean isJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
    }

    /** Whether the class belongs to a third-party library that the design uses. */
    static boolean isLibrary(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        // pagetwin loads a design's libraries with a class loader of this name.
        return loader != null && Thrown.LIBRARY_LOADER.equals(loader.getName());
    }

    /** Whether the class belongs to the user's design, and not to a library, pagetwin or the JDK. */
    private static boolean isUserClass(Class<?> type) {
        return Thrown.isForeign(type);
    }

    /**
     * Whether a walk must stop at this object: it is the design itself, is one of the kernel's services (an {@code Env}
     * interface or the machine's {@code Geometry}), or is a logger.
     */
    static boolean isOutside(Object object, @Nullable Object design) {
        return object == design
                || object instanceof ArchEnv
                || object instanceof PageTableEnv
                || object instanceof TagStorageEnv
                || object instanceof Geometry
                || Loggers.isLogger(object.getClass());
    }

    /** Whether the object can refer to other objects that a walk does not see. */
    static boolean isOpaque(Object object) {
        boolean container = object instanceof Map || object instanceof Collection;
        if (!isJdk(object.getClass())) {
            // A walk reads all fields of an ordinary class. But it sees a map or a collection only through its
            // elements, so the container's own fields may hide objects.
            return container;
        }
        // The fields of a JDK class cannot be read. Only the following classes are known to hide nothing.
        return !(container
                || object.getClass().isArray()
                || object instanceof Number
                || object instanceof String
                || object instanceof BitSet);
    }

    /** Reads a field. For a static field, {@code owner} may be anything. */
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
     * Counts the objects at each place below a field of the design.
     *
     * <p>A design may fill the unused cells of an array or list with a placeholder. Only the cells in use should count.
     * So an element that occurs several times counts once, and an element that {@linkplain #holdsNothing holds nothing}
     * does not count at all.
     */
    static Map<Place, Integer> count(Object design, Field field) {
        Map<Place, Integer> counts = new HashMap<>();
        Map<Place, Set<Object>> seenElements = new HashMap<>();
        walk(design, field, (place, object) -> {
            // Numbers are exempt, since equal boxed numbers are often the same object by chance.
            boolean mayBePlaceholder = place.path().endsWith(".element") && !(object instanceof Number);
            if (mayBePlaceholder) {
                if (holdsNothing(object)) {
                    return;
                }
                boolean isNew = seenElements
                        .computeIfAbsent(place, key -> identitySet())
                        .add(object);
                if (!isNew) {
                    return;
                }
            }
            counts.merge(place, 1, Integer::sum);
        });
        return counts;
    }

    /** Whether the object is an empty {@code Optional} or an array of length 0. */
    static boolean holdsNothing(Object object) {
        boolean isEmptyOptional = object instanceof Optional<?> optional && optional.isEmpty();
        return isEmptyOptional || (object.getClass().isArray() && Array.getLength(object) == 0);
    }

    /**
     * Walks breadth first. The visitor gets the path and the target of every reference, so it may see an object several
     * times, but the walk enters each object only once.
     */
    private static void walkFrom(@Nullable Object start, @Nullable Object design, BiConsumer<String, Object> visitor) {
        Set<Object> seen = identitySet();
        Deque<Node> queue = new ArrayDeque<>();
        if (start != null) {
            queue.add(new Node(start, /* path= */ "", /* parent= */ null));
        }
        while (!queue.isEmpty()) {
            Node node = queue.remove();
            if (isOutside(node.object(), design)) {
                continue;
            }
            visitor.accept(node.path(), node.object());
            // A number refers to no other object, so there is no need to enter it.
            if (!(node.object() instanceof Number) && seen.add(node.object())) {
                children(node.object(), (label, child) -> {
                    if (child != null) {
                        queue.add(childNode(node, label, child));
                    }
                });
            }
        }
    }

    static Set<Object> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }

    /**
     * Creates the node of a child. Its path is normally the parent's path plus the label. In a linked list or a tree,
     * paths would then grow without limit: {@code .head}, {@code .head.next}, {@code .head.next.next}. So if the child
     * has the same class as an ancestor, the child takes that ancestor's path. All links of the list then have the path
     * {@code .head}.
     */
    private static Node childNode(Node parent, String label, Object child) {
        for (Node ancestor = parent; ancestor != null; ancestor = ancestor.parent()) {
            // Nested arrays and collections, such as a list of lists, are not nodes of a linked structure.
            boolean repeatsAncestor = ancestor.object().getClass() == child.getClass()
                    && !fields(child.getClass()).isEmpty()
                    && !(child instanceof Iterable);
            if (repeatsAncestor) {
                return new Node(child, ancestor.path(), ancestor.parent());
            }
        }
        return new Node(child, parent.path() + "." + label, parent);
    }

    /**
     * Gives the visitor each object to which {@code object} refers directly, with a label: "key", "value" or "element"
     * for the contents of a container, and otherwise the name of the field.
     */
    static void children(Object object, BiConsumer<String, @Nullable Object> visitor) {
        if (object instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                visitor.accept("key", key);
                visitor.accept("value", value);
            });
        } else if (object instanceof Collection || object instanceof RichIterable) {
            // RichIterable and PrimitiveIterable are the collection types of the library Eclipse Collections.
            ((Iterable<?>) object).forEach(element -> visitor.accept("element", element));
        } else if (object instanceof PrimitiveIterable && EclipseTable.hasObjectKeys(object.getClass())) {
            // This is a map from objects to primitives. Visit its entries and not its fields, since the table's arrays
            // also hold markers for removed keys.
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
        // A user's own map or collection may have fields besides its contents.
        addedFields(object).forEach(field -> visitor.accept(field.getName(), read(field, object)));
        // A comparator is an object too, and may have state.
        if (object instanceof SortedMap<?, ?> map) {
            visitor.accept("comparator", map.comparator());
        } else if (object instanceof SortedSet<?> set) {
            visitor.accept("comparator", set.comparator());
        } else if (object instanceof PriorityQueue<?> queue) {
            visitor.accept("comparator", queue.comparator());
        }
    }

    /**
     * If the object is a map or a collection of a class that the user has written, returns the fields that the user has
     * declared. Returns an empty list for any other object.
     */
    static List<Field> addedFields(Object object) {
        boolean container = object instanceof Map || object instanceof Collection;
        if (!container || !isUserClass(object.getClass())) {
            return List.of();
        }
        return fields(object.getClass()).stream()
                .filter(field -> isUserClass(field.getDeclaringClass()) && !field.isSynthetic())
                .toList();
    }

    /**
     * A hash of an object and all that it refers to, without following references back to the design. The hash does not
     * use identity hash codes, so it is the same in every run.
     */
    static long hash(@Nullable Object start, @Nullable Object design) {
        // An array of one element, since the lambda cannot assign a local variable.
        long[] hash = {0};
        walkFrom(start, design, (path, object) -> {
            hash[0] = hash[0] * HASH_MULTIPLIER + path.hashCode() + shallowHash(object);
        });
        return hash[0];
    }

    /**
     * A hash of the value of a number, a string, an array of primitives or a similar JDK object. Any other object gives
     * 0, since its state lies in its children.
     */
    static int shallowHash(Object object) {
        if (object.getClass().isArray() && !(object instanceof Object[])) {
            // Wrapping the array lets deepHashCode handle every primitive element type.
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
            // These classes have no hashCode that depends on their state, so hash their serialised bytes.
            return Arrays.hashCode(serialize(object, /* visitor= */ ignored -> {}));
        }
        boolean toStringShowsValue = object instanceof Number
                || object instanceof ByteArrayOutputStream
                || object instanceof CharSequence
                || object instanceof Enum
                || object instanceof AtomicBoolean;
        return toStringShowsValue ? object.toString().hashCode() : 0;
    }

    /**
     * Looks into an object of the JDK, whose fields cannot be read, by serialising it.
     *
     * @param visitor gets each object that the serialisation reaches. An object is left out of the returned bytes
     *     unless it is serialisable and its class belongs to the JDK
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

    /** Shows each object to a visitor, and writes an empty string in place of an object that must be left out. */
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
