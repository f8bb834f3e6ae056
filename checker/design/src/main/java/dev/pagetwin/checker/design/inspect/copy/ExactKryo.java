package dev.pagetwin.checker.design.inspect.copy;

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
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.path.shared.TagAccess;
import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.Stack;
import java.util.TreeMap;
import java.util.TreeSet;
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
 * A Kryo that copies an object exactly or throws {@link KryoException}. By default, Kryo silently drops transient
 * fields, the fields of a collection's subclass and a map's access order, so a search could pass a wrong design.
 */
@SuppressWarnings({"rawtypes", "unchecked"}) // Kryo's signatures have raw types
final class ExactKryo extends Kryo {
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

    private static final Set<Class<?>> COPIED_BY_JAVA =
            Set.of(AtomicInteger.class, AtomicLong.class, AtomicBoolean.class, Random.class, Semaphore.class);

    private final LibraryCollectionSerializer libraryCollections = new LibraryCollectionSerializer();
    private final EntryOrder entryOrder;
    private final ReadWriteLockSerializer readWriteLocks = new ReadWriteLockSerializer();
    private final TagAccess tagAllocator;

    @SuppressWarnings(
            "nullness:method.invocation") // the fields are assigned before any method of this object is called
    ExactKryo(DesignHooks design, TagAccess tagAllocator) {
        super(new MapReferenceResolver() {
            @Override
            public boolean useReferences(Class type) {
                // Strings are written by value, so that it does not matter whether equal strings are the same object.
                return type != String.class && super.useReferences(type);
            }
        });
        this.entryOrder = new EntryOrder(design);
        this.tagAllocator = tagAllocator;
        // The design's classes are not known in advance.
        setRegistrationRequired(false);
        // Do not rely on declared type arguments: write the actual class of each element.
        setOptimizedGenerics(false);
        // The fields are written by separate calls and may share objects, so Kryo must remember them between calls.
        setAutoReset(false);
        setClassLoader(
                Objects.requireNonNullElse(design.getClass().getClassLoader(), ClassLoader.getSystemClassLoader()));
        register(ClosureSerializer.Closure.class, new StatelessFunctionSerializer(design.getClass()));
        // A registered class is written as a small number instead of its name.
        COPIED_BY_KRYO.forEach(this::register);
        List.of(byte[].class, HashMap.class, HashSet.class, LinkedHashMap.class).forEach(this::register);
    }

    /**
     * Kryo cannot copy lambdas, loggers and JDK comparators by field, so they go to
     * {@link StatelessFunctionSerializer}.
     */
    @Override
    public boolean isClosure(Class type) {
        return StatelessFunctionSerializer.covers(type);
    }

    @Override
    public void reset() {
        super.reset();
        entryOrder.reset();
        libraryCollections.reset();
        readWriteLocks.reset();
    }

    /** Creates the user's objects without running a constructor, which could have side effects. */
    @Override
    protected ObjectInstantiator newInstantiator(Class type) {
        return ReflectedClasses.isJdk(type)
                ? super.newInstantiator(type)
                : new StdInstantiatorStrategy().newInstantiatorOf(type);
    }

    @Override
    public Serializer getDefaultSerializer(Class type) {
        if (isClosure(type)) {
            return getSerializer(ClosureSerializer.Closure.class);
        }
        if (type == byte[].class) {
            return serializer(this::writeBytes, this::readBytes);
        }
        if (HashTableSerializer.covers(type)) {
            return new HashTableSerializer(entryOrder);
        }
        if (ReadWriteLockSerializer.covers(type)) {
            return readWriteLocks;
        }
        if (type == ReentrantLock.class) {
            // A lock's state is the number of times that it is held.
            return serializer(
                    (Output out, ReentrantLock lock) -> out.writeInt(lock.getHoldCount()),
                    ExactKryo::readReentrantLock);
        }
        if (type == StampedLock.class) {
            // A state is saved only between steps, when the design holds no lock.
            return serializer((Output out, StampedLock lock) -> {}, in -> new StampedLock());
        }
        if (COPIED_BY_JAVA.contains(type)) {
            return new JavaSerializer();
        }
        if (isCopiedExactlyByKryo(type)) {
            return super.getDefaultSerializer(type);
        }
        if (ReflectedClasses.hasOnlyReadableFields(type) && LibraryCollectionSerializer.covers(type)) {
            return libraryCollections;
        }
        // A library's iterator or sublist is refused: it remembers its collection's modCount, which is not copied, so
        // it would throw after a load.
        if (ReflectedClasses.hasOnlyReadableFields(type) && !LibraryCollectionSerializer.isFailFastView(type)) {
            FieldSerializer.FieldSerializerConfig config = new FieldSerializer.FieldSerializerConfig();
            config.setSerializeTransient(true);
            config.setIgnoreSyntheticFields(false);
            FieldSerializer<?> byFields = new FieldSerializer<>(this, type, config);
            // A statistic would multiply the states. A buffer is still copied, since the copy needs one.
            ReflectedClasses.fields(type).stream()
                    .filter(field ->
                            ReflectedClasses.isScratch(field) && field.getType().isPrimitive())
                    .forEach(field -> byFields.removeField(field.getName()));
            return byFields;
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

    /** The message is just "a java.util.WeakHashMap" or the like. {@link FieldCopier} builds the sentence around it. */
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

    int verifyAndCountLibraryCollections() {
        return libraryCollections.verifyLookups();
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

    /** The copy of a tag buffer must come from the kernel's allocator too, so that the design can free it. */
    private void writeBytes(Output out, byte[] bytes) {
        out.writeBoolean(tagAllocator.buffers().isAllocated(bytes));
        out.writeVarInt(bytes.length, /* optimizePositive= */ true);
        out.writeBytes(bytes);
    }

    private byte[] readBytes(Input in) {
        boolean isTagBuffer = in.readBoolean();
        byte[] allocated = isTagBuffer ? tagAllocator.allocateTagStorage() : null;
        int length = in.readVarInt(/* optimizePositive= */ true);
        byte[] bytes = allocated == null ? new byte[length] : allocated;
        in.readBytes(bytes);
        return bytes;
    }

    private static ReentrantLock readReentrantLock(Input in) {
        ReentrantLock lock = new ReentrantLock();
        for (int holds = in.readInt(); holds > 0; holds--) {
            lock.lock();
        }
        return lock;
    }
}
