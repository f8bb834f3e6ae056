package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import dev.pagetwin.checker.design.inspect.graph.EclipseTable;
import dev.pagetwin.checker.design.inspect.graph.TableEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes a hash table of the JDK or of Eclipse Collections as its entries. Equal tables must give equal bytes, so the
 * entries are sorted, except in a {@code LinkedHashMap}.
 */
@SuppressWarnings("unchecked") // Kryo hands over each table as an Object
final class HashTableSerializer extends Serializer<Object> {
    private static final Set<Class<?>> HASH_MAPS =
            Set.of(HashMap.class, LinkedHashMap.class, ConcurrentHashMap.class, IdentityHashMap.class);

    /** The JDK's hash tables whose order of iteration is not part of their state. */
    private static final Set<Class<?>> UNORDERED =
            Set.of(HashSet.class, HashMap.class, ConcurrentHashMap.class, IdentityHashMap.class);

    // The JDK's defaults, for the constructor of LinkedHashMap that takes the access order.
    private static final int DEFAULT_CAPACITY = 16;
    private static final float DEFAULT_LOAD_FACTOR = 0.75f;

    private final EntryOrder entryOrder;

    HashTableSerializer(EntryOrder entryOrder) {
        this.entryOrder = entryOrder;
    }

    static boolean covers(Class<?> type) {
        return HASH_MAPS.contains(type) || type == HashSet.class || EclipseTable.forClass(type) != null;
    }

    static boolean isUnordered(Class<?> type) {
        return UNORDERED.contains(type) || EclipseTable.forClass(type) != null;
    }

    @Override
    public void write(Kryo kryo, Output out, Object table) {
        Class<?> type = table.getClass();
        if (HASH_MAPS.contains(type)) {
            writeMap(kryo, out, (Map<Object, Object>) table);
        } else if (type == HashSet.class) {
            writeSet(kryo, out, (Set<Object>) table);
        } else {
            writeEclipseTable(kryo, out, eclipseTableOf(type), table);
        }
    }

    @Override
    public Object read(Kryo kryo, Input in, Class<?> type) {
        if (HASH_MAPS.contains(type)) {
            return readMap(kryo, in, (Class<Map<Object, Object>>) type);
        }
        if (type == HashSet.class) {
            return readSet(kryo, in);
        }
        return readEclipseTable(kryo, in, eclipseTableOf(type));
    }

    private static EclipseTable eclipseTableOf(Class<?> type) {
        EclipseTable table = EclipseTable.forClass(type);
        if (table == null) {
            throw new IllegalArgumentException(type + " is not a hash table");
        }
        return table;
    }

    /** A {@code LinkedHashMap} keeps its order, which is part of its state. */
    private void writeMap(Kryo kryo, Output out, Map<Object, Object> map) {
        if (map instanceof LinkedHashMap<Object, Object> linked) {
            out.writeBoolean(isAccessOrdered(linked));
            writeEntries(kryo, out, TableEntry.entriesOf(map));
        } else {
            writeEntries(kryo, out, entryOrder.sorted(map));
        }
    }

    /** There is no getter for the access order, so try a lookup on a clone. */
    private static boolean isAccessOrdered(LinkedHashMap<Object, Object> map) {
        Map<Object, Object> clone = (Map<Object, Object>) map.clone();
        clone.clear();
        clone.put("first", "");
        clone.put("second", "");
        clone.get("first");
        return clone.keySet().iterator().next().equals("second");
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeEntries(Kryo kryo, Output out, List<TableEntry> entries) {
        out.writeVarInt(entries.size(), /* optimizePositive= */ true);
        for (TableEntry entry : entries) {
            kryo.writeClassAndObject(out, entry.key());
            kryo.writeClassAndObject(out, entry.value());
        }
    }

    private Map<Object, Object> readMap(Kryo kryo, Input in, Class<Map<Object, Object>> type) {
        Map<Object, Object> map = type.equals(LinkedHashMap.class)
                ? new LinkedHashMap<>(DEFAULT_CAPACITY, DEFAULT_LOAD_FACTOR, /* accessOrder= */ in.readBoolean())
                : kryo.newInstance(type);
        // Register the map before its entries are read, since an entry may refer back to it.
        kryo.reference(map);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            map.put(kryo.readClassAndObject(in), kryo.readClassAndObject(in));
        }
        return map;
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeSet(Kryo kryo, Output out, Set<Object> set) {
        out.writeVarInt(set.size(), /* optimizePositive= */ true);
        entryOrder.sorted(set).forEach(entry -> kryo.writeClassAndObject(out, entry.key()));
    }

    private Set<Object> readSet(Kryo kryo, Input in) {
        Set<Object> set = new HashSet<>();
        kryo.reference(set);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            set.add(kryo.readClassAndObject(in));
        }
        return set;
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeEclipseTable(Kryo kryo, Output out, EclipseTable tableKind, Object table) {
        kryo.writeClassAndObject(out, tableKind.hashingStrategy(table));
        writeEntries(kryo, out, entryOrder.sorted(table));
    }

    private Object readEclipseTable(Kryo kryo, Input in, EclipseTable tableKind) {
        Object hashingStrategy = kryo.readClassAndObject(in);
        Object table = tableKind.create(hashingStrategy);
        // Register the table before its entries are read, since an entry may refer back to it.
        kryo.reference(table);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            tableKind.add(table, new TableEntry(kryo.readClassAndObject(in), kryo.readClassAndObject(in)));
        }
        return table;
    }
}
