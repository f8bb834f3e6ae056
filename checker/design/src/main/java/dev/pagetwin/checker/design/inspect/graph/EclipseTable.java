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
 * Reads and rebuilds the hash tables of the Eclipse Collections library, for {@code ExactKryo}. One instance stands for
 * one class of table, such as {@code IntObjectHashMap}.
 *
 * <p>Such a table cannot be copied field by field. That would leave keys with identity hash codes in the wrong buckets,
 * and duplicate the sentinel objects that mark removed keys. So it is rebuilt from its entries. Bags, multimaps, bimaps
 * and immutable collections only wrap these tables, and need no special treatment.
 *
 * <p>The tables of primitives share their methods' names but no interface, so the methods are called by reflection.
 */
public final class EclipseTable {
    /**
     * Matches the tables' class names, such as {@code UnifiedMap}, {@code IntHashSet} and
     * {@code IntObjectHashMap}.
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

    /** The table's {@code put} or {@code add}. */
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

    /** Returns null if the class is not a hash table of Eclipse Collections. */
    public static @Nullable EclipseTable forClass(Class<?> type) {
        return BY_CLASS.get(type).orElse(null);
    }

    /** Whether the class maps objects to primitive values. */
    public static boolean hasObjectKeys(Class<?> type) {
        return forClass(type) != null && type.getSimpleName().startsWith("Object");
    }

    /** The entries of a table that is neither a {@code Map} nor a {@code Set}. */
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

    /**
     * Creates an empty table of this class.
     *
     * @throws IllegalStateException if the class has no suitable constructor
     */
    public Object create(@Nullable Object hashingStrategy) {
        try {
            return hashingStrategy == null
                    ? type.getConstructor().newInstance()
                    : type.getConstructor(HashingStrategy.class).newInstance(hashingStrategy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("a " + type.getName(), e);
        }
    }

    /**
     * Adds an entry to a table of this class.
     *
     * @throws IllegalStateException if the key cannot be hashed
     */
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
