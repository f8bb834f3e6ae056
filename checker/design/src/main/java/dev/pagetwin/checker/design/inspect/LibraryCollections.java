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

/** Copies a library's collection field by field, with the views that it has cached. */
final class LibraryCollections extends Serializer<Object> {
    private static final ClassValue<List<Field>> COPIED_FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return ObjectGraph.fields(type).stream()
                    .filter(field -> !isModCount(field))
                    .toList();
        }
    };

    private final List<Object> unchecked = new ArrayList<>();

    /** Any {@code AbstractMap} is covered too, since Kryo's own serializer fails on the fields of that class. */
    static boolean covers(Class<?> type) {
        boolean isCollection = Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type);
        return (isCollection && ObjectGraph.isLibrary(type) || AbstractMap.class.isAssignableFrom(type))
                && !watchesModCount(type);
    }

    /** Only fail-fast iterators read this count of changes, and with it no state would ever repeat. */
    private static boolean isModCount(Field field) {
        return ObjectGraph.isLibrary(field.getDeclaringClass())
                && field.getName().equals("modCount")
                && Modifier.isTransient(field.getModifiers());
    }

    /** Whether the class is a library's iterator or sublist, which would take a copy of its collection for a change. */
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
     * Checks the collections that were just written or read, and returns their number. A table is copied bucket by
     * bucket, so it loses a key whose copy has another hash code.
     */
    int check() {
        int count = unchecked.size();
        for (Object table : unchecked) {
            // Makes the collection cache the views that a later inspection would.
            ObjectGraph.children(table, (label, child) -> {});
            for (TableEntry entry : TableEntry.of(table)) {
                if (!finds(table, entry)) {
                    throw new KryoException(
                            "a " + table.getClass().getName() + " that hashes its contents by identity");
                }
            }
        }
        reset();
        return count;
    }

    private static boolean finds(Object table, TableEntry entry) {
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
