package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.Kryo;
import com.esotericsoftware.kryo.kryo5.ReferenceResolver;
import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.JdkInternals;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.path.shared.TagAccess;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Saves some fields of a design as longs, and loads them back, for an exhaustive search. Not thread-safe. */
public final class FieldCopier {
    private final DesignHooks design;
    private final List<Field> fields;
    private final ExactKryo kryo;
    private final SharedObjects shared;
    private final Output out = new Output(/* bufferSize= */ 256, /* maxBufferSize= */ -1);

    public FieldCopier(
            DesignHooks design,
            List<Field> fields,
            TagAccess tagAllocator,
            List<Object> services,
            List<Class<?>> classes) {
        this.design = design;
        this.fields = fields;
        this.kryo = new ExactKryo(design, tagAllocator);
        this.shared = SharedObjects.find(kryo, design, fields, services, classes);
    }

    /**
     * Equal states give equal arrays, unless a collection's internal layout is copied and depends on the collection's
     * history.
     *
     * @throws Unsupported if a field holds something that cannot be copied exactly
     */
    public long[] save() {
        // Writing a library's map may make it cache a view, such as its key set, and so change the bytes. Write until
        // no new view appears. A view is a collection, so it raises the count.
        int previousCollections = 0;
        int collections = writeFields();
        while (collections > previousCollections) {
            previousCollections = collections;
            collections = writeFields();
        }
        return writtenBytesAsWords();
    }

    private long[] writtenBytesAsWords() {
        int wordsRoundedUp = (out.position() + Long.BYTES - 1) / Long.BYTES;
        long[] words = new long[wordsRoundedUp];
        // Pad the last word with zeros.
        out.writeLong(0);
        ByteBuffer.wrap(out.getBuffer()).asLongBuffer().get(words);
        return words;
    }

    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private int writeFields() {
        kryo.reset();
        out.reset();
        shared.markAsWritten();
        int collections = 0;
        for (Field field : fields) {
            try {
                kryo.writeClassAndObject(out, ReflectedClasses.read(field, design));
                collections += kryo.verifyAndCountLibraryCollections();
            } catch (RuntimeException | Error e) {
                throw uncopyable(field, e);
            }
        }
        return collections;
    }

    /** @throws Unsupported if a field's value cannot be restored exactly */
    public void load(long[] words) {
        kryo.reset();
        shared.markAsRead();
        ByteBuffer bytes = ByteBuffer.allocate(words.length * Long.BYTES);
        bytes.asLongBuffer().put(words);
        Input in = new Input(bytes.array());
        for (Field field : fields) {
            try {
                field.set(design, kryo.readClassAndObject(in));
                kryo.verifyAndCountLibraryCollections();
            } catch (IllegalAccessException | RuntimeException | Error e) {
                throw uncopyable(field, e);
            }
        }
    }

    private static Unsupported uncopyable(Field field, Throwable e) {
        Throwable failure = CaughtExceptions.findRealFailure(e);
        // An exception's message says what cannot be copied, such as "a java.util.WeakHashMap".
        String cause = failure instanceof Error ? ThrowSites.describe(failure) : String.valueOf(failure.getMessage());
        return new Unsupported(field.getDeclaringClass().getName() + "." + field.getName() + ": cannot copy "
                + cause.lines().findFirst().orElse("") + "; implement canSave, save and load, or test at random");
    }

    /**
     * The objects that all saved states share: the design, its services, static constants, and the stateless lambdas
     * that it has at boot. Kryo is told that it has already met them, so it writes only their numbers.
     */
    private static final class SharedObjects {
        private final Kryo kryo;

        /** Kryo writes the index in this list, so every instance of a design builds it in the same order. */
        private final List<Object> shared = new ArrayList<>();

        private SharedObjects(Kryo kryo) {
            this.kryo = kryo;
        }

        /** Requires a design that has just booted. Also registers classes, which Kryo then writes as small numbers. */
        static SharedObjects find(
                Kryo kryo, Object design, List<Field> fields, List<Object> services, List<Class<?>> classes) {
            List<Object> objectsAtBoot = new ArrayList<>();
            for (Field field : fields) {
                ObjectGraph.walk(design, field, object -> objectsAtBoot.add(object));
            }
            SharedObjects result = new SharedObjects(kryo);
            result.share(design);
            services.forEach(result::share);
            Set<Class<?>> knownClasses = new LinkedHashSet<>(classes);
            objectsAtBoot.forEach(object -> knownClasses.add(object.getClass()));
            for (Class<?> type : knownClasses) {
                kryo.register(type);
                result.shareStaticConstants(type, design);
            }
            objectsAtBoot.stream().filter(result::isStatelessLambda).forEach(result::share);
            return result;
        }

        void markAsWritten() {
            shared.forEach(kryo.getReferenceResolver()::addWrittenObject);
        }

        void markAsRead() {
            ReferenceResolver references = kryo.getReferenceResolver();
            shared.forEach(object -> references.setReadObject(references.nextReadId(object.getClass()), object));
        }

        private void shareStaticConstants(Class<?> type, Object design) {
            for (Field field : ReflectedClasses.staticFields(type)) {
                ObjectGraph.walk(design, field, constant -> share(constant));
            }
        }

        private void share(@Nullable Object object) {
            if (object != null && !isSharedOrValue(object)) {
                shared.add(object);
                kryo.register(object.getClass());
            }
        }

        private boolean isSharedOrValue(@Nullable Object object) {
            return object == null
                    || !kryo.getReferenceResolver().useReferences(object.getClass())
                    || shared.stream().anyMatch(other -> other == object);
        }

        /**
         * A lambda that captures more than shared objects and values would still refer to the originals after a load.
         */
        private boolean isStatelessLambda(Object object) {
            Class<?> type = object.getClass();
            if (ReflectedClasses.isJdk(type)) {
                return object instanceof Comparator && object instanceof Serializable && capturesNoState(object);
            }
            // The class of a lambda is hidden, and its fields hold what the lambda captures.
            return type.isHidden()
                    && ReflectedClasses.fields(type).stream()
                            .allMatch(field -> isSharedOrValue(ReflectedClasses.read(field, object)));
        }

        /**
         * Reflection cannot read a JDK comparator's fields, so this looks at each object that serialising it writes.
         */
        private boolean capturesNoState(Object comparator) {
            List<Object> parts = new ArrayList<>();
            JdkInternals.serialize(comparator, parts::add);
            // Ignore the JDK's own wrappers, such as the array that holds a lambda's captured values.
            parts.removeIf(StatelessFunctionSerializer::isJdkWrapper);
            return parts.stream().allMatch(part -> isSharedOrValue(part) || isStatelessLambda(part));
        }
    }
}
