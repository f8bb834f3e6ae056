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
 * test), by reflection. The leak check and the copying of a design's state build on this class.
 *
 * <p>A walk sees a map or a collection only as its elements, so spare capacity and internal nodes do not count. It
 * cannot read the fields of JDK classes, so {@link #children} knows the common containers by name. A walk stops at
 * objects that are not part of the design's state, such as the kernel's services.
 */
final class ObjectGraph {
    private static final int HASH_MULTIPLIER = 1_000_003;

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
     * A kind of position below a field, without any key or index. For a field {@code Map<Integer, Entry> saved}, the
     * {@code tags} of all entries are at the one place with the field {@code saved} and the path {@code .value.tags}.
     *
     * @param field the design's field at which the path starts
     * @param path the labels that {@link #children} gives on the way, each after a dot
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
        return loader != null && Thrown.LIBRARY_LOADER.equals(loader.getName());
    }

    /** Whether a walk must stop at this object: it is the design itself, belongs to the kernel, or is a logger. */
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
            return container;
        }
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
     * <p>A design may fill the unused cells of an array or list with a placeholder. So that the count still follows the
     * cells in use, an element that occurs several times counts once, and an empty element does not count at all.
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
     * Creates the node of a child. In a linked list or a tree, paths would grow without limit. So a child that has the
     * class of one of its ancestors takes that ancestor's path, and all nodes of the structure share one place.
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
     * Gives the visitor each object that this one refers to directly, with a label: "key", "value" or "element" for the
     * contents of a container, and otherwise the name of the field.
     */
    static void children(Object object, BiConsumer<String, @Nullable Object> visitor) {
        if (object instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                visitor.accept("key", key);
                visitor.accept("value", value);
            });
        } else if (object instanceof Collection || object instanceof RichIterable) {
            ((Iterable<?>) object).forEach(element -> visitor.accept("element", element));
        } else if (object instanceof PrimitiveIterable && EclipseTable.hasObjectKeys(object.getClass())) {
            // Visit the entries and not the fields, since the table's arrays also hold markers for removed keys.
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

    /**
     * If the object is a map or a collection of a class that the user has written, returns the fields that the user has
     * declared. Returns an empty list for any other object.
     */
    static List<Field> addedFields(Object object) {
        boolean container = object instanceof Map || object instanceof Collection;
        if (!container || !Thrown.isForeign(object.getClass())) {
            return List.of();
        }
        return fields(object.getClass()).stream()
                .filter(field -> Thrown.isForeign(field.getDeclaringClass()) && !field.isSynthetic())
                .toList();
    }

    /**
     * A hash of an object and all that it refers to, without following references back to the design. The hash does not
     * depend on addresses.
     */
    static long hash(@Nullable Object start, @Nullable Object design) {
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
