package dev.pagetwin.checker.design.inspect.graph;

import dev.pagetwin.impl.arch.Scratch;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.lang.reflect.Array;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.StampedLock;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.api.PrimitiveIterable;

/**
 * Hashes all that an object leads to by contents, never by identity. Skips {@link Scratch} fields and what is outside
 * the design's state.
 */
public final class ObjectHash {
    /** The JDK's types that {@link #shallow} and {@link DirectReferences} read whole, or that store nothing. */
    private static final List<Class<?>> READABLE = List.of(
            Map.class,
            Collection.class,
            Map.Entry.class,
            Record.class,
            Enum.class,
            Number.class,
            CharSequence.class,
            Boolean.class,
            Character.class,
            BitSet.class,
            ByteBuffer.class,
            MemorySegment.class,
            ByteArrayOutputStream.class,
            Optional.class,
            Reference.class,
            ThreadLocal.class,
            AtomicBoolean.class,
            AtomicReference.class,
            AtomicIntegerArray.class,
            AtomicLongArray.class,
            AtomicReferenceArray.class,
            Random.class,
            Semaphore.class,
            Lock.class,
            ReadWriteLock.class,
            StampedLock.class,
            Condition.class,
            Comparator.class,
            Class.class,
            HexFormat.class,
            Pattern.class,
            Charset.class,
            Base64.Encoder.class,
            Base64.Decoder.class,
            PrintStream.class);

    private static final int BYTES_PER_VISIT = 256;

    private enum Kind {
        LEAF,
        /** Is read by its fields, as is a collection that the user wrote, whose iterator may be wrong. */
        PLAIN,
        CONTAINER,
        UNREADABLE
    }

    private static final ClassValue<Kind> KINDS = new ClassValue<>() {
        @Override
        protected Kind computeValue(Class<?> type) {
            return kindOf(type);
        }
    };

    private final @Nullable Object design;
    private final boolean isExact;
    private final Deque<Object> pending = new ArrayDeque<>();

    /** Created only for a second object with parts, since a design's field is hashed several times in each step. */
    private @Nullable Set<Object> opened;

    private @Nullable Object root;
    private long hash;
    private int visits;
    private @Nullable Class<?> unreadable;

    private ObjectHash(@Nullable Object design, boolean isExact) {
        this.design = design;
        this.isExact = isExact;
    }

    /** A hash that also changes with the order of a collection, and when an empty one replaces null. */
    public static ObjectHash exact(@Nullable Object start, @Nullable Object design) {
        return new ObjectHash(design, /* isExact= */ true).walk(start);
    }

    /** Ignores order and spare capacity. Gives 0 for null, zeros and all that is empty. */
    public static ObjectHash ofContents(@Nullable Object start, @Nullable Object design) {
        return new ObjectHash(design, /* isExact= */ false).walk(start);
    }

    public long value() {
        return hash;
    }

    /** The number of objects that were visited. A long array counts as several. */
    public int cost() {
        return visits;
    }

    public @Nullable Class<?> unreadable() {
        return unreadable;
    }

    private static Kind kindOf(Class<?> type) {
        if (type.isArray()) {
            return Object[].class.isAssignableFrom(type) ? Kind.CONTAINER : Kind.LEAF;
        }
        Class<?> base = ReflectedClasses.jdkBase(type);
        boolean isValue = Number.class.isAssignableFrom(type) || type == String.class || type == Boolean.class;
        if (isValue && base == type) {
            return Kind.LEAF;
        }
        boolean inheritsNoContents = base == Object.class || Modifier.isAbstract(base.getModifiers());
        boolean isReadable = base == Object.class
                || type.isHidden()
                || READABLE.stream().anyMatch(readable -> readable.isAssignableFrom(base));
        if (!isReadable) {
            return Kind.UNREADABLE;
        }
        boolean isOwn = ReflectedClasses.isUserClass(type) && !ThreadLocal.class.isAssignableFrom(type);
        return isOwn && inheritsNoContents && !extendsLibraryClass(type) ? Kind.PLAIN : Kind.CONTAINER;
    }

    private static boolean extendsLibraryClass(Class<?> type) {
        Class<?> parent = Objects.requireNonNullElse(type.getSuperclass(), Object.class);
        return ReflectedClasses.isUserClass(parent) ? extendsLibraryClass(parent) : !ReflectedClasses.isJdk(parent);
    }

    private ObjectHash walk(@Nullable Object start) {
        root = start;
        visit(Label.ARRAY, start);
        while (!pending.isEmpty()) {
            Object object = pending.remove();
            try {
                visitParts(object);
            } catch (ConcurrentModificationException _) {
                // A field may keep a sublist whose list has changed.
                unreadable = object.getClass();
            }
        }
        return this;
    }

    private void visitParts(Object object) {
        if (KINDS.get(object.getClass()) == Kind.PLAIN) {
            DirectReferences.visitFields(object, ReflectedClasses.fields(object.getClass()), this::visit);
        } else if (!isExact && object instanceof PrimitiveIterable numbers) {
            // Its arrays keep the numbers that were removed.
            Stream.of(numbers.makeString(",").split(",")).forEach(number -> add(Label.ELEMENT, number.hashCode()));
        } else {
            DirectReferences.forEach(object, this::visit);
        }
    }

    private void visit(Label label, @Nullable Object object) {
        if (label.isScratch()) {
            return;
        }
        if (object == null || isOutside(object)) {
            add(label, 0);
            return;
        }
        visits += object instanceof byte[] bytes ? 1 + bytes.length / BYTES_PER_VISIT : 1;
        Kind kind = KINDS.get(object.getClass());
        if (kind == Kind.UNREADABLE) {
            unreadable = ReflectedClasses.jdkBase(object.getClass());
        }
        add(label, isExact ? mix(shallow(object)) + 1 : contents(label, object));
        if (kind != Kind.LEAF && isFirstVisit(object)) {
            pending.add(object);
        }
    }

    private boolean isOutside(Object object) {
        return KINDS.get(object.getClass()) != Kind.LEAF && ObjectGraph.isOutsideDesignState(object, design);
    }

    private boolean isFirstVisit(Object object) {
        if (object == root) {
            return visits == 1;
        }
        Set<Object> objects = Objects.requireNonNullElseGet(opened, ObjectGraph::identitySet);
        opened = objects;
        return objects.add(object);
    }

    private void add(Label label, long value) {
        long salt = 2L * label.name().hashCode() + 1;
        hash = isExact ? mix(hash + value + salt) : hash + mix(value) * salt;
    }

    /** An entry or a node counts even if it holds only zeros, since it takes memory. */
    private static long contents(Label label, Object object) {
        if (ObjectGraph.isEmptyPlaceholder(object)) {
            return 0;
        }
        boolean isContainer =
                object instanceof Iterable || object instanceof Map || object instanceof PrimitiveIterable;
        boolean isNode =
                !isContainer && !ReflectedClasses.fields(object.getClass()).isEmpty();
        long sum = label.isContent() || isNode ? 1 : 0;
        if (object.getClass().isArray() && !(object instanceof Object[])) {
            for (int i = 0; i < Array.getLength(object); i++) {
                sum += mix(bitsAt(object, i));
            }
            return sum;
        }
        return sum + mix(shallow(object));
    }

    private static long bitsAt(Object array, int index) {
        return switch (array) {
            case byte[] bytes -> bytes[index];
            case int[] ints -> ints[index];
            case long[] longs -> longs[index];
            case boolean[] flags -> flags[index] ? 1 : 0;
            default -> Double.doubleToLongBits(Array.getDouble(array, index));
        };
    }

    /** A hash of the value of a number, a string, an array of primitives or the like; 0 for any other object. */
    public static long shallow(Object object) {
        return switch (object) {
            case byte[] bytes -> Arrays.hashCode(bytes);
            case Integer number -> number;
            case Object[] _ -> 0;
            case Long number -> number;
            case Boolean flag -> flag ? 1 : 0;
            case Character letter -> letter;
            case Enum<?> constant -> constant.name().hashCode();
            case AtomicBoolean flag -> flag.get() ? 1 : 0;
            case BitSet bits -> bits.isEmpty() ? 0 : bits.hashCode();
            case ByteBuffer buffer -> buffer.position();
            case ByteArrayOutputStream bytes -> bytes.size() * (Arrays.hashCode(bytes.toByteArray()) | 1L);
            case Number number
            when ReflectedClasses.isJdk(number.getClass()) ->
                number.doubleValue() == 0 ? 0 : number.toString().hashCode();
            case CharSequence text -> text.toString().hashCode() + text.length();
            // These have no hashCode that depends on their state.
            case Random _, Semaphore _, AtomicIntegerArray _, AtomicLongArray _ ->
                Arrays.hashCode(JdkInternals.serialize(object, /* visitor= */ _ -> {}));
            // Wrapping the array lets deepHashCode handle every primitive element type.
            default -> object.getClass().isArray() ? Arrays.deepHashCode(new Object[] {object}) : 0;
        };
    }

    /** The finaliser of SplitMix64, which maps 0 to 0. */
    private static long mix(long value) {
        long bits = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ bits >>> 27) * 0x94d049bb133111ebL;
        return bits ^ bits >>> 31;
    }
}
