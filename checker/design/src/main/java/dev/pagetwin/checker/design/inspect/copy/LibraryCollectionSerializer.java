package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The Kryo serializer for the collections of third-party libraries, such as Guava's. {@link ExactKryo} uses it to save
 * and load the state of a design. The internals of these collections are unknown, so they are copied field by field
 * (except those that {@link HashTableSerializer} handles). That needs two precautions:
 *
 * <ul>
 *   <li>A copied hash table keeps each key in its old bucket. The bucket is wrong if the key's copy has another hash
 *       code, as with identity hash codes. So the caller must call {@link #verifyLookups} after each write or read.
 *   <li>Many collections count their modifications in a field {@code modCount}, so that a fail-fast iterator can throw
 *       {@code ConcurrentModificationException}. That field is not copied. It only grows, so an exhaustive search would
 *       never recognise a state that it has seen before.
 * </ul>
 */
final class LibraryCollectionSerializer extends Serializer<Object> {
    private static final ClassValue<List<Field>> COPIED_FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return ReflectedClasses.fields(type).stream()
                    .filter(field -> !isModCount(field))
                    .toList();
        }
    };

    /** The library collections that were written or read since the last {@link #verifyLookups}. */
    private final List<Object> unverified = new ArrayList<>();

    /**
     * Whether this serializer handles a class. Besides the collections of libraries, it handles every subclass of
     * {@code AbstractMap}, even the user's own, since Kryo's usual serializer fails on the fields of that JDK class.
     */
    static boolean covers(Class<?> type) {
        if (isFailFastView(type)) {
            return false;
        }
        boolean isCollection = Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type);
        boolean isLibraryCollection = isCollection && ReflectedClasses.isLibrary(type);
        return isLibraryCollection || AbstractMap.class.isAssignableFrom(type);
    }

    /**
     * Whether the class is a library's iterator or sublist. Such an object remembers the {@code modCount} of its
     * collection. It cannot be copied, since it would find another count in the collection's copy, and throw.
     */
    static boolean isFailFastView(Class<?> type) {
        if (!ReflectedClasses.isLibrary(type)) {
            return false;
        }
        return Iterator.class.isAssignableFrom(type)
                || ReflectedClasses.fields(type).stream().map(Field::getName).anyMatch("expectedModCount"::equals);
    }

    private static boolean isModCount(Field field) {
        return ReflectedClasses.isLibrary(field.getDeclaringClass())
                && field.getName().equals("modCount")
                && Modifier.isTransient(field.getModifiers());
    }

    @Override
    @SuppressWarnings("nullness:argument") // Kryo writes null too
    public void write(Kryo kryo, Output out, Object collection) {
        for (Field field : COPIED_FIELDS.get(collection.getClass())) {
            kryo.writeClassAndObject(out, ReflectedClasses.read(field, collection));
        }
        if (ReflectedClasses.isLibrary(collection.getClass())) {
            unverified.add(collection);
        }
    }

    /** @throws KryoException if a field cannot be set */
    @Override
    @SuppressWarnings("nullness") // Kryo makes no null instance, whatever the wildcard's bound
    public Object read(Kryo kryo, Input in, Class<?> type) {
        Object collection = kryo.newInstance(type);
        // Register the collection before its fields are read, since a field may refer back to it.
        kryo.reference(collection);
        try {
            for (Field field : COPIED_FIELDS.get(type)) {
                field.set(collection, kryo.readClassAndObject(in));
            }
        } catch (IllegalAccessException e) {
            throw new KryoException(e);
        }
        if (ReflectedClasses.isLibrary(type)) {
            unverified.add(collection);
        }
        return collection;
    }

    /**
     * Checks that the collections that were just written or read can find all their entries.
     *
     * @return the number of collections that were checked
     * @throws KryoException if a collection cannot find an entry
     */
    int verifyLookups() {
        int count = unverified.size();
        for (Object collection : unverified) {
            createCachedViews(collection);
            for (TableEntry entry : TableEntry.entriesOf(collection)) {
                if (!canLookUp(collection, entry)) {
                    throw new KryoException(
                            "a " + collection.getClass().getName() + " that hashes its contents by identity");
                }
            }
        }
        reset();
        return count;
    }

    /**
     * Iterates over a collection, only for the side effect: a map may create its entry set at the first iteration, and
     * cache it in a field. pagetwin's leak check causes the same side effect, since it iterates over the design's
     * collections. Without this call, a collection would be saved differently before and after a leak check.
     */
    private static void createCachedViews(Object collection) {
        DirectReferences.forEach(collection, (label, child) -> {});
    }

    private static boolean canLookUp(Object mapOrSet, TableEntry entry) {
        Object key = entry.key();
        Object value = entry.value();
        if (mapOrSet instanceof Map<?, ?> map) {
            // A bidirectional map hashes its values too.
            return (key == null || map.containsKey(key)) && (value == null || map.containsValue(value));
        }
        return key == null || ((Set<?>) mapOrSet).contains(key);
    }

    /** Forgets the collections that wait for verification. */
    void reset() {
        unverified.clear();
    }
}
