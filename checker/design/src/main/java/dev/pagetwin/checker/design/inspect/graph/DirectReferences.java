package dev.pagetwin.checker.design.inspect.graph;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.PrimitiveIterable;
import org.eclipse.collections.api.RichIterable;

/**
 * Lists the objects to which one Java object refers directly. These are the edges that {@link ObjectGraph} follows.
 *
 * <p>For a map or a collection, the contents are listed, and not the internal nodes or the spare capacity. For an
 * ordinary object, the fields are listed. Reflection cannot read the fields of JDK classes, so {@link #forEach} has a
 * case for each common container of the JDK.
 *
 * <p>A <em>user's class</em> is a part of the code under test, and not of a library, pagetwin or the JDK.
 */
public final class DirectReferences {
    private DirectReferences() {}

    /** Gives the visitor each object to which {@code object} refers directly, with the label of the reference. */
    public static void forEach(Object object, BiConsumer<Label, @Nullable Object> visitor) {
        if (object instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                visitor.accept(Label.KEY, key);
                visitor.accept(Label.VALUE, value);
            });
        } else if (object instanceof Collection || object instanceof RichIterable) {
            // RichIterable and PrimitiveIterable are the collection types of the library Eclipse Collections.
            ((Iterable<?>) object).forEach(element -> visitor.accept(Label.ELEMENT, element));
        } else if (object instanceof PrimitiveIterable && EclipseTable.mapsObjectsToPrimitives(object.getClass())) {
            // This is a map from objects to primitives, such as ObjectIntHashMap. Visit its entries and not its fields,
            // since its internal arrays also hold markers for removed keys.
            for (TableEntry entry : TableEntry.entriesOf(object)) {
                visitor.accept(Label.KEY, entry.key());
                visitor.accept(Label.VALUE, entry.value());
            }
        } else if (object instanceof Object[] array) {
            for (Object element : array) {
                visitor.accept(Label.ELEMENT, element);
            }
        } else if (object instanceof AtomicReferenceArray<?> array) {
            for (int i = 0; i < array.length(); i++) {
                visitor.accept(Label.ELEMENT, array.get(i));
            }
        } else if (object instanceof AtomicReference<?> reference) {
            visitor.accept(Label.VALUE, reference.get());
        } else if (object instanceof ThreadLocal<?> local) {
            visitor.accept(Label.VALUE, local.get());
        } else if (object instanceof ByteBuffer buffer && buffer.hasArray()) {
            visitor.accept(Label.ARRAY, buffer.array());
        } else if (object instanceof Optional<?> optional) {
            visitor.accept(Label.VALUE, optional.orElse(null));
        } else {
            ReflectedClasses.fields(object.getClass())
                    .forEach(field ->
                            visitor.accept(Label.ofField(field.getName()), ReflectedClasses.read(field, object)));
        }
        // A user's own map or collection may have fields besides its contents.
        userFieldsOfContainer(object)
                .forEach(field -> visitor.accept(Label.ofField(field.getName()), ReflectedClasses.read(field, object)));
        // A comparator is an object too, and may have state.
        if (object instanceof SortedMap<?, ?> map) {
            visitor.accept(Label.COMPARATOR, map.comparator());
        } else if (object instanceof SortedSet<?> set) {
            visitor.accept(Label.COMPARATOR, set.comparator());
        } else if (object instanceof PriorityQueue<?> queue) {
            visitor.accept(Label.COMPARATOR, queue.comparator());
        }
    }

    /**
     * If the object is a map or a collection of a class that the user has written, returns the fields that the user has
     * declared. Returns an empty list for any other object.
     */
    public static List<Field> userFieldsOfContainer(Object object) {
        boolean isContainer = object instanceof Map || object instanceof Collection;
        if (!isContainer || !ReflectedClasses.isUserClass(object.getClass())) {
            return List.of();
        }
        return ReflectedClasses.fields(object.getClass()).stream()
                .filter(field -> ReflectedClasses.isUserClass(field.getDeclaringClass()) && !field.isSynthetic())
                .toList();
    }

    /** Whether the object may refer to other objects that {@link #forEach} does not list. True if in doubt. */
    public static boolean mayHideReferences(Object object) {
        boolean isContainer = object instanceof Map || object instanceof Collection;
        if (!ReflectedClasses.isJdk(object.getClass())) {
            // For an ordinary class, forEach lists all fields. For a library's map or collection it lists only the
            // contents. To be safe, assume that any container from outside the JDK has fields that are not listed.
            return isContainer;
        }
        // The fields of a JDK class cannot be read, so only a few well-known classes are trusted.
        boolean isKnownToHideNothing = isContainer
                || object.getClass().isArray()
                || object instanceof Number
                || object instanceof String
                || object instanceof BitSet;
        return !isKnownToHideNothing;
    }
}
