package dev.pagetwin.checker.design.inspect.graph;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.block.HashingStrategy;

/**
 * Copies a hash table of Eclipse Collections by its entries. Field by field, a key with a new identity hash code would
 * be in the wrong bucket, and the sentinel for removed keys would not be recognised. Uses reflection, since the tables
 * for primitive types have no common interface.
 */
public final class EclipseTable {
    /**
     * Matches {@code UnifiedMap}, {@code IntHashSet}, {@code IntObjectHashMap}, {@code UnifiedSetWithHashingStrategy}
     * and so on.
     */
    private static final Pattern NAMES = Pattern.compile(
            "org\\.eclipse\\.collections\\.impl\\.[a-z.]+"
                    + "(Unified|ConcurrentHash|(Object|Boolean|Byte|Char|Short|Int|Long|Float|Double)+Hash)(Set|Map)(WithHashingStrategy|Unsafe)?");

    private static final ClassValue<Optional<EclipseTable>> BY_CLASS = new ClassValue<>() {
        @Override
        protected Optional<EclipseTable> computeValue(Class<?> type) {
            return NAMES.matcher(type.getName()).matches() ? Optional.of(new EclipseTable(type)) : Optional.empty();
        }
    };

    private final Class<?> type;
    private final boolean isMap;

    private final Method insert;

    private EclipseTable(Class<?> type) {
        this.type = type;
        this.isMap = type.getSimpleName().contains("Map");
        String name = isMap ? "put" : "add";
        this.insert = Stream.of(type.getMethods())
                .filter(method -> method.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    public static @Nullable EclipseTable forClass(Class<?> type) {
        return BY_CLASS.get(type).orElse(null);
    }

    public static boolean mapsObjectsToPrimitives(Class<?> type) {
        return forClass(type) != null && type.getSimpleName().startsWith("Object");
    }

    /**
     * A table for primitive types is no {@code Map} or {@code Set}. An element of a set becomes a key with the value
     * null.
     */
    List<TableEntry> primitiveEntries(Object table) {
        List<TableEntry> entries = new ArrayList<>();
        if (isMap) {
            for (Object pair : (Iterable<?>) callGetter(table, "keyValuesView")) {
                // In a pair of this library, getOne is the key and getTwo is the value.
                entries.add(new TableEntry(callGetter(pair, "getOne"), callGetter(pair, "getTwo")));
            }
        } else {
            Object elements = callGetter(table, "toArray");
            for (int i = 0; i < Array.getLength(elements); i++) {
                entries.add(new TableEntry(Array.get(elements, i), /* value= */ null));
            }
        }
        return entries;
    }

    /** The custom hash function of a table; null if the table uses its keys' own hash codes. */
    public @Nullable Object hashingStrategy(Object table) {
        for (Field field : ReflectedClasses.fields(type)) {
            if (field.getType() == HashingStrategy.class) {
                return ReflectedClasses.read(field, table);
            }
        }
        return null;
    }

    /** @throws IllegalStateException if the class has no suitable constructor */
    public Object create(@Nullable Object hashingStrategy) {
        try {
            return hashingStrategy == null
                    ? type.getConstructor().newInstance()
                    : type.getConstructor(HashingStrategy.class).newInstance(hashingStrategy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a " + type.getName(), e);
        }
    }

    /** @throws IllegalStateException if the key cannot be hashed */
    @SuppressWarnings("nullness:argument") // the tables take null
    public void add(Object table, TableEntry entry) {
        try {
            if (isMap) {
                insert.invoke(table, entry.key(), entry.value());
            } else {
                insert.invoke(table, entry.key());
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a key that cannot be hashed", e);
        }
    }

    @SuppressWarnings("nullness") // only a key or value can be null, and TableEntry allows that
    private static Object callGetter(@Nullable Object owner, String getter) {
        try {
            Method method = owner.getClass().getMethod(getter);
            method.setAccessible(true);
            return method.invoke(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
