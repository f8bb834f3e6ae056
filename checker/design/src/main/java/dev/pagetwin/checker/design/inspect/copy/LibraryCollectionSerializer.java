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
 * Copies the collections of libraries, such as Guava, field by field, since their internals are unknown. A key whose
 * copy has another hash code lies in the wrong bucket, so call {@link #verifyLookups} after each write or read.
 * {@code modCount} is not copied: it only grows, so a search would never see a state again.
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

    private final List<Object> unverified = new ArrayList<>();

    /** Covers every subclass of {@code AbstractMap} too, since Kryo's usual serializer fails on that class's fields. */
    static boolean covers(Class<?> type) {
        if (isFailFastView(type)) {
            return false;
        }
        boolean isCollection = Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type);
        boolean isLibraryCollection = isCollection && ReflectedClasses.isLibrary(type);
        return isLibraryCollection || AbstractMap.class.isAssignableFrom(type);
    }

    /**
     * A library's iterator or sublist cannot be copied: it would find another {@code modCount} in the copy, and throw.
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
     * A map may cache its entry set at the first iteration, which the leak check also causes. Without this call, a
     * collection would be saved differently before and after a leak check.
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

    void reset() {
        unverified.clear();
    }
}
