package dev.pagetwin.checker.design.inspect.graph;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.ref.Reference;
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
 * Lists the objects to which an object refers directly: a container's contents, or else the fields. Reflection cannot
 * read JDK classes, so {@link #forEach} has a case for each common container.
 */
public final class DirectReferences {
    private DirectReferences() {}

    public static void forEach(Object object, BiConsumer<Label, @Nullable Object> visitor) {
        switch (object) {
            case Map<?, ?> map ->
                map.forEach((key, value) -> {
                    visitor.accept(Label.KEY, key);
                    visitor.accept(Label.VALUE, value);
                });
            case Collection<?> _, RichIterable<?> _ ->
                ((Iterable<?>) object).forEach(element -> visitor.accept(Label.ELEMENT, element));
            case PrimitiveIterable _
            when EclipseTable.mapsObjectsToPrimitives(object.getClass()) -> {
                // Its internal arrays also hold markers for removed keys.
                for (TableEntry entry : TableEntry.entriesOf(object)) {
                    visitor.accept(Label.KEY, entry.key());
                    visitor.accept(Label.VALUE, entry.value());
                }
            }
            case Object[] array -> {
                for (Object element : array) {
                    visitor.accept(Label.ELEMENT, element);
                }
            }
            case AtomicReferenceArray<?> array -> {
                for (int i = 0; i < array.length(); i++) {
                    visitor.accept(Label.ELEMENT, array.get(i));
                }
            }
            case AtomicReference<?> reference -> visitor.accept(Label.VALUE, reference.get());
            case ThreadLocal<?> local -> visitor.accept(Label.VALUE, local.get());
            case ByteBuffer buffer when buffer.hasArray() -> visitor.accept(Label.ARRAY, buffer.array());
            case ByteBuffer direct ->
                visitor.accept(
                        Label.ARRAY,
                        bytesOf(MemorySegment.ofBuffer(direct.duplicate().clear())));
            case MemorySegment segment -> visitor.accept(Label.ARRAY, bytesOf(segment));
            case Reference<?> reference -> visitor.accept(Label.VALUE, reference.get());
            case Map.Entry<?, ?> entry
            when ReflectedClasses.isJdk(entry.getClass()) -> {
                visitor.accept(Label.KEY, entry.getKey());
                visitor.accept(Label.VALUE, entry.getValue());
            }
            case Optional<?> optional -> visitor.accept(Label.VALUE, optional.orElse(null));
            default -> visitFields(object, ReflectedClasses.fields(object.getClass()), visitor);
        }

        visitFields(object, userFieldsOfContainer(object), visitor);

        // A comparator may have state.
        switch (object) {
            case SortedMap<?, ?> map -> visitor.accept(Label.COMPARATOR, map.comparator());
            case SortedSet<?> set -> visitor.accept(Label.COMPARATOR, set.comparator());
            case PriorityQueue<?> queue -> visitor.accept(Label.COMPARATOR, queue.comparator());
            default -> {}
        }
    }

    private static byte @Nullable [] bytesOf(MemorySegment segment) {
        return segment.scope().isAlive() ? segment.toArray(ValueLayout.JAVA_BYTE) : null;
    }

    static void visitFields(Object object, List<Field> fields, BiConsumer<Label, @Nullable Object> visitor) {
        fields.forEach(field -> visitor.accept(Label.ofField(field), ReflectedClasses.read(field, object)));
    }

    public static List<Field> userFieldsOfContainer(Object object) {
        boolean isContainer = object instanceof Map || object instanceof Collection;
        if (!isContainer || !ReflectedClasses.isUserClass(object.getClass())) {
            return List.of();
        }
        return ReflectedClasses.fields(object.getClass()).stream()
                .filter(field -> ReflectedClasses.isUserClass(field.getDeclaringClass()) && !field.isSynthetic())
                .toList();
    }

    /** Whether {@link #forEach} may miss references of the object. True if in doubt. */
    public static boolean mayHideReferences(Object object) {
        boolean isContainer = object instanceof Map || object instanceof Collection;
        if (!ReflectedClasses.isJdk(object.getClass())) {
            // forEach lists only the contents of a container, so assume that one from outside the JDK hides fields.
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
