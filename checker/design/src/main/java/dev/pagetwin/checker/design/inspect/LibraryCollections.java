package dev.pagetwin.checker.design.inspect;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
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
 * The Kryo serializer for the collections of third-party libraries, such as Guava's. Their internals are unknown, so a
 * collection is copied field by field, together with any views of itself that it has cached.
 *
 * <p>Such a copy of a hash table keeps each key in its old bucket. That is wrong if the key's copy has another hash
 * code, as with identity hash codes. So the caller must call {@link #check} after each write or read, to verify that
 * the tables still find their keys.
 */
final class LibraryCollections extends Serializer<Object> {
    private static final ClassValue<List<Field>> COPIED_FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return ObjectGraph.fields(type).stream()
                    .filter(field -> !isModCount(field))
                    .toList();
        }
    };

    /** The collections that were written or read since the last {@link #check}. */
    private final List<Object> unchecked = new ArrayList<>();

    /**
     * Whether this serializer handles a class. That includes the user's own subclasses of {@code AbstractMap},
     * since Kryo's field serializer fails on the fields of that class.
     */
    static boolean covers(Class<?> type) {
        boolean isCollection = Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type);
        boolean isLibraryCollection = isCollection && ObjectGraph.isLibrary(type);
        return (isLibraryCollection || AbstractMap.class.isAssignableFrom(type)) && !watchesModCount(type);
    }

    /**
     * Whether the field is a collection's count of modifications. It is not copied: only fail-fast iterators read it,
     * and since it always grows, no state would ever repeat.
     */
    private static boolean isModCount(Field field) {
        return ObjectGraph.isLibrary(field.getDeclaringClass())
                && field.getName().equals("modCount")
                && Modifier.isTransient(field.getModifiers());
    }

    /**
     * Whether the class is a library's iterator or sublist. These cannot be copied: the collection's copy has lost its
     * count of modifications, so they would report a concurrent modification.
     */
    static boolean watchesModCount(Class<?> type) {
        return ObjectGraph.isLibrary(type)
                && (Iterator.class.isAssignableFrom(type)
                        || ObjectGraph.fields(type).stream()
                                .anyMatch(field -> field.getName().equals("expectedModCount")));
    }

    @Override
    @SuppressWarnings("nullness:argument") // Kryo writes null too
    public void write(Kryo kryo, Output out, Object collection) {
        for (Field field : COPIED_FIELDS.get(collection.getClass())) {
            kryo.writeClassAndObject(out, ObjectGraph.read(field, collection));
        }
        if (ObjectGraph.isLibrary(collection.getClass())) {
            unchecked.add(collection);
        }
    }

    /** @throws KryoException if a field cannot be set */
    @Override
    @SuppressWarnings("nullness") // Kryo makes no null instance, whatever the wildcard's bound
    public Object read(Kryo kryo, Input in, Class<?> type) {
        Object collection = kryo.newInstance(type);
        kryo.reference(collection);
        try {
            for (Field field : COPIED_FIELDS.get(type)) {
                field.set(collection, kryo.readClassAndObject(in));
            }
        } catch (IllegalAccessException e) {
            throw new KryoException(e);
        }
        if (ObjectGraph.isLibrary(type)) {
            unchecked.add(collection);
        }
        return collection;
    }

    /**
     * Checks that the collections that were just written or read can find all their entries, and returns the number of
     * collections.
     *
     * @throws KryoException if a collection cannot find an entry
     */
    int check() {
        int count = unchecked.size();
        for (Object table : unchecked) {
            // A collection may cache a view, such as its entry set, when it is iterated. The leak check iterates it
            // later. So iterate it now too, or its saved fields would depend on whether that check has run.
            ObjectGraph.children(table, (label, child) -> {});
            for (TableEntry entry : TableEntry.of(table)) {
                if (!canLookUp(table, entry)) {
                    throw new KryoException(
                            "a " + table.getClass().getName() + " that hashes its contents by identity");
                }
            }
        }
        reset();
        return count;
    }

    private static boolean canLookUp(Object table, TableEntry entry) {
        Object key = entry.key();
        Object value = entry.value();
        if (table instanceof Map<?, ?> map) {
            // A bidirectional map hashes its values too.
            return (key == null || map.containsKey(key)) && (value == null || map.containsValue(value));
        }
        return key == null || ((Set<?>) table).contains(key);
    }

    void reset() {
        unchecked.clear();
    }
}
