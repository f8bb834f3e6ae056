package dev.pagetwin.checker.design.inspect;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.KryoException;
import com.esotericsoftware.kryo.kryo5.Serializer;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import com.esotericsoftware.kryo.kryo5.objenesis.instantiator.ObjectInstantiator;
import com.esotericsoftware.kryo.kryo5.objenesis.strategy.StdInstantiatorStrategy;
import com.esotericsoftware.kryo.kryo5.serializers.ClosureSerializer;
import com.esotericsoftware.kryo.kryo5.serializers.FieldSerializer;
import com.esotericsoftware.kryo.kryo5.serializers.JavaSerializer;
import com.esotericsoftware.kryo.kryo5.util.MapReferenceResolver;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.path.shared.TagAccess;
import java.math.BigInteger;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractQueue;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.Stack;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A configuration of the Kryo serialisation library that either copies an object exactly or refuses it.
 * {@link FieldCopier} uses it to save and load the state of a design (the implementation under test) in an exhaustive
 * search.
 *
 * <p>By default, Kryo silently drops transient fields, the fields of a collection's subclass and the access order of a
 * map. A search on such copies could pass a wrong design. So {@link #getDefaultSerializer} lists the classes that can
 * be copied, and any other class throws a {@link KryoException}.
 *
 * <p>The search also compares states by their bytes. So hash tables are written in a fixed order, which
 * {@link EntryOrder} gives.
 */
@SuppressWarnings({"rawtypes", "unchecked"}) // Kryo's signatures have raw types
final class ExactKryo extends Kryo {
    /** The classes that Kryo's own serializers copy exactly. */
    private static final List<Class<?>> COPIED_BY_KRYO = List.of(
            ArrayList.class,
            ArrayDeque.class,
            LinkedList.class,
            Stack.class,
            LinkedHashSet.class,
            TreeMap.class,
            TreeSet.class,
            PriorityQueue.class,
            ConcurrentLinkedQueue.class,
            ConcurrentSkipListMap.class,
            BitSet.class,
            StringBuilder.class,
            BigInteger.class,
            Optional.class,
            int[].class,
            long[].class,
            boolean[].class,
            byte[][].class);

    /** The classes that are copied by Java's serialisation. */
    private static final Set<Class<?>> COPIED_BY_JAVA =
            Set.of(AtomicInteger.class, AtomicLong.class, AtomicBoolean.class, Random.class, Semaphore.class);

    /** The JDK's hash tables whose order of iteration is not part of their state. */
    private static final Set<Class<?>> UNORDERED =
            Set.of(HashSet.class, HashMap.class, ConcurrentHashMap.class, IdentityHashMap.class);

    /**
     * The JDK's superclasses that have no state to copy. Libraries build their collections on these.
     * {@code AbstractMap} only caches views, which it creates again when needed.
     */
    private static final Set<Class<?>> STATELESS_BASES =
            Set.of(Object.class, AbstractCollection.class, AbstractSet.class, AbstractQueue.class, AbstractMap.class);

    /** The maps that {@link #writeMap} writes. */
    private static final Set<Class<?>> HASH_MAPS =
            Set.of(HashMap.class, LinkedHashMap.class, ConcurrentHashMap.class, IdentityHashMap.class);

    // The JDK's defaults. The constructor of LinkedHashMap that takes the access order needs them too.
    private static final int DEFAULT_CAPACITY = 16;
    private static final float DEFAULT_LOAD_FACTOR = 0.75f;

    private final LibraryCollections collections = new LibraryCollections();
    private final EntryOrder order;
    private final ReadWriteLocks readWriteLocks = new ReadWriteLocks();
    private final TagAccess buffers;

    @SuppressWarnings("nullness:method.invocation") // the fields are set first
    ExactKryo(DesignHooks design, TagAccess buffers) {
        super(new MapReferenceResolver() {
            @Override
            public boolean useReferences(Class type) {
                // Strings are written by value, so that it does not matter whether equal strings are the same object.
                return type != String.class && super.useReferences(type);
            }
        });
        this.order = new EntryOrder(design);
        this.buffers = buffers;
        setRegistrationRequired(false);
        setOptimizedGenerics(false);
        setAutoReset(false);
        setClassLoader(
                Objects.requireNonNullElse(design.getClass().getClassLoader(), ClassLoader.getSystemClassLoader()));
        register(ClosureSerializer.Closure.class, new StatelessFunctions(design.getClass()));
        COPIED_BY_KRYO.forEach(this::register);
        List.of(byte[].class, HashMap.class, HashSet.class, LinkedHashMap.class).forEach(this::register);
    }

    /**
     * Declares lambdas, loggers and the JDK's comparators to be closures. Kryo gives all closures the serializer that
     * the constructor has registered for them, {@link StatelessFunctions}.
     */
    @Override
    public boolean isClosure(Class type) {
        return StatelessFunctions.covers(type);
    }

    @Override
    public void reset() {
        super.reset();
        order.reset();
        collections.reset();
        readWriteLocks.reset();
    }

    /** Whether the class is a hash table whose order is not saved. */
    static boolean isUnordered(Class<?> type) {
        return UNORDERED.contains(type) || EclipseTable.of(type) != null;
    }

    /** Creates the user's objects without running a constructor, which could have side effects. */
    @Override
    protected ObjectInstantiator newInstantiator(Class type) {
        return ObjectGraph.isJdk(type)
                ? super.newInstantiator(type)
                : new StdInstantiatorStrategy().newInstantiatorOf(type);
    }

    /** Chooses how to copy a class. Kryo calls this once for each class that it meets. */
    @Override
    public Serializer getDefaultSerializer(Class type) {
        if (isClosure(type)) {
            return getSerializer(ClosureSerializer.Closure.class);
        }
        if (type == byte[].class) {
            return serializer(this::writeBytes, this::readBytes);
        }
        if (HASH_MAPS.contains(type)) {
            return serializer(this::writeMap, in -> readMap(in, type));
        }
        if (type == HashSet.class) {
            return serializer(this::writeSet, this::readSet);
        }
        EclipseTable eclipse = EclipseTable.of(type);
        if (eclipse != null) {
            return serializer((out, table) -> writeTable(out, eclipse, table), in -> readTable(in, eclipse));
        }
        if (ReadWriteLocks.covers(type)) {
            return readWriteLocks;
        }
        if (type == ReentrantLock.class) {
            return serializer(
                    (Output out, ReentrantLock lock) -> out.writeInt(lock.getHoldCount()), ExactKryo::readLock);
        }
        if (type == StampedLock.class) {
            // There is nothing to save, since a hook must return with no lock held.
            return serializer((Output out, StampedLock lock) -> {}, in -> new StampedLock());
        }
        if (COPIED_BY_JAVA.contains(type)) {
            return new JavaSerializer();
        }
        if (isCopiedExactlyByKryo(type)) {
            return super.getDefaultSerializer(type);
        }
        if (hasOnlyOwnFields(type) && LibraryCollections.covers(type)) {
            return collections;
        }
        // An ordinary class is copied field by field, unless it is an iterator or view that checks a modCount.
        if (hasOnlyOwnFields(type) && !LibraryCollections.watchesModCount(type)) {
            FieldSerializer.FieldSerializerConfig config = new FieldSerializer.FieldSerializerConfig();
            config.setSerializeTransient(true);
            config.setIgnoreSyntheticFields(false);
            return new FieldSerializer<>(this, type, config);
        }
        return refusingSerializer(type);
    }

    private static boolean isCopiedExactlyByKryo(Class<?> type) {
        return COPIED_BY_KRYO.contains(type)
                || type.isArray()
                || type.isRecord()
                || Enum.class.isAssignableFrom(type)
                || EnumSet.class.isAssignableFrom(type)
                || type.getName().startsWith("java.util.ImmutableCollections$");
    }

    /** A serializer that throws when it is used. Its message completes "cannot copy". */
    private static Serializer<Object> refusingSerializer(Class<?> type) {
        String description = "a " + type.getName();
        return serializer(
                (out, object) -> {
                    throw new KryoException(description);
                },
                in -> {
                    throw new KryoException(description);
                });
    }

    /** See {@link LibraryCollections#check}. */
    int checkCollections() {
        return collections.check();
    }

    /**
     * Whether all state of the class is in fields that reflection can read, and none is in a superclass from the JDK.
     */
    static boolean hasOnlyOwnFields(Class<?> type) {
        Class<?> base = type;
        while (base != null && !ObjectGraph.isJdk(base)) {
            base = base.getSuperclass();
        }
        return base != null && STATELESS_BASES.contains(base);
    }

    private static <T extends Object> Serializer<T> serializer(
            BiConsumer<Output, T> writer, Function<Input, T> reader) {
        return new Serializer<T>() {
            @Override
            public void write(Kryo kryo, Output out, T object) {
                writer.accept(out, object);
            }

            @Override
            public T read(Kryo kryo, Input in, Class<? extends T> type) {
                return reader.apply(in);
            }
        };
    }

    /**
     * Writes a byte array, and whether it is a tag buffer from the kernel's allocator. The copy of such a buffer must
     * come from that allocator too, so that the design can free it.
     */
    private void writeBytes(Output out, byte[] bytes) {
        out.writeBoolean(buffers.isAllocated(bytes));
        out.writeVarInt(bytes.length, /* optimizePositive= */ true);
        out.writeBytes(bytes);
    }

    private byte[] readBytes(Input in) {
        boolean isTagBuffer = in.readBoolean();
        byte[] allocated = isTagBuffer ? buffers.allocateTagStorage() : null;
        int length = in.readVarInt(/* optimizePositive= */ true);
        byte[] bytes = allocated == null ? new byte[length] : allocated;
        in.readBytes(bytes);
        return bytes;
    }

    private void writeMap(Output out, Map<Object, Object> map) {
        if (map instanceof LinkedHashMap<Object, Object> linked) {
            out.writeBoolean(isAccessOrdered(linked));
            writeEntries(out, TableEntry.of(map));
        } else {
            writeEntries(out, order.sorted(map));
        }
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeEntries(Output out, List<TableEntry> entries) {
        out.writeVarInt(entries.size(), /* optimizePositive= */ true);
        for (TableEntry entry : entries) {
            writeClassAndObject(out, entry.key());
            writeClassAndObject(out, entry.value());
        }
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeTable(Output out, EclipseTable type, Object table) {
        writeClassAndObject(out, type.hashingStrategy(table));
        writeEntries(out, order.sorted(table));
    }

    private Object readTable(Input in, EclipseTable type) {
        Object table = type.create(readClassAndObject(in));
        // Register the table before its entries are read, since an entry may refer back to it.
        reference(table);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            type.add(table, new TableEntry(readClassAndObject(in), readClassAndObject(in)));
        }
        return table;
    }

    private Map<Object, Object> readMap(Input in, Class<Map<Object, Object>> type) {
        Map<Object, Object> map = type.equals(LinkedHashMap.class)
                ? new LinkedHashMap<>(DEFAULT_CAPACITY, DEFAULT_LOAD_FACTOR, /* accessOrder= */ in.readBoolean())
                : newInstance(type);
        reference(map);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            map.put(readClassAndObject(in), readClassAndObject(in));
        }
        return map;
    }

    /**
     * Whether a lookup moves an entry to the end of the map. There is no getter for this, so it is tried on a clone.
     */
    private static boolean isAccessOrdered(LinkedHashMap<Object, Object> map) {
        Map<Object, Object> clone = (Map<Object, Object>) map.clone();
        clone.clear();
        clone.put("first", "");
        clone.put("second", "");
        clone.get("first");
        return clone.keySet().iterator().next().equals("second");
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private void writeSet(Output out, Set<Object> set) {
        out.writeVarInt(set.size(), /* optimizePositive= */ true);
        order.sorted(set).forEach(entry -> writeClassAndObject(out, entry.key()));
    }

    private Set<Object> readSet(Input in) {
        Set<Object> set = new HashSet<>();
        reference(set);
        for (int remaining = in.readVarInt(/* optimizePositive= */ true); remaining > 0; remaining--) {
            set.add(readClassAndObject(in));
        }
        return set;
    }

    private static ReentrantLock readLock(Input in) {
        ReentrantLock lock = new ReentrantLock();
        for (int holds = in.readInt(); holds > 0; holds--) {
            lock.lock();
        }
        return lock;
    }
}
