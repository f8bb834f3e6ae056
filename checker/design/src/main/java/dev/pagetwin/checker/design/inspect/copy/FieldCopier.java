package dev.pagetwin.checker.design.inspect.copy;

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

/**
 * Saves some fields of one instance of a design as an array of longs, and loads such an array back into the same
 * fields. An exhaustive search needs this to return to earlier states, if the design has no {@code save} and
 * {@code load} of its own. {@link ExactKryo} does the serialisation. Not thread-safe.
 *
 * <p>Some objects must keep their identity, and are not copied: the design itself, the kernel's objects that the design
 * calls, static constants, and lambdas without state. These are called <em>shared</em>. When Kryo meets an object for
 * the second time, it writes only the object's number. So before each save or load, Kryo is told that it has already
 * met the shared objects.
 */
public final class FieldCopier {
    private final DesignHooks design;
    private final List<Field> fields;
    private final ExactKryo kryo;
    private final Output out = new Output(/* bufferSize= */ 256, /* maxBufferSize= */ -1);

    /**
     * The shared objects. Kryo writes the index in this list in place of the object. Every instance of a design builds
     * the list in the same order, so an index means the same in every instance.
     */
    private final List<Object> shared = new ArrayList<>();

    /**
     * Creates the copier of a design that has just booted.
     *
     * @param fields the fields to save and load
     * @param tagAllocator the kernel's allocator of the byte arrays in which a design saves tags
     * @param services the kernel's objects that the design was given at boot
     * @param classes the user's classes, whose constants the design may compare by identity
     */
    @SuppressWarnings("nullness:method.invocation") // the fields are assigned before any method is called
    public FieldCopier(
            DesignHooks design,
            List<Field> fields,
            TagAccess tagAllocator,
            List<Object> services,
            List<Class<?>> classes) {
        this.design = design;
        this.fields = fields;
        this.kryo = new ExactKryo(design, tagAllocator);
        List<Object> objectsAtBoot = new ArrayList<>();
        fields.forEach(field -> ObjectGraph.walk(design, field, (place, object) -> objectsAtBoot.add(object)));
        share(design);
        services.forEach(this::share);
        Set<Class<?>> knownClasses = new LinkedHashSet<>(classes);
        objectsAtBoot.forEach(object -> knownClasses.add(object.getClass()));
        for (Class<?> type : knownClasses) {
            // Kryo writes a registered class as a small number instead of its name.
            kryo.register(type);
            shareStaticConstants(type);
        }
        objectsAtBoot.stream().filter(this::isStatelessLambda).forEach(this::share);
    }

    /** Shares every object that the static fields of a class lead to. */
    private void shareStaticConstants(Class<?> type) {
        for (Field field : ReflectedClasses.staticFields(type)) {
            ObjectGraph.walk(design, field, (place, constant) -> share(constant));
        }
    }

    private void share(@Nullable Object object) {
        if (object != null && !isSharedOrValue(object)) {
            shared.add(object);
            kryo.register(object.getClass());
        }
    }

    /**
     * Whether the object is shared already, or is a value such as a number or a string, whose identity does not matter.
     */
    private boolean isSharedOrValue(@Nullable Object object) {
        return object == null
                || !kryo.getReferenceResolver().useReferences(object.getClass())
                || shared.stream().anyMatch(other -> other == object);
    }

    /**
     * Whether the object is a lambda or a JDK comparator that captures only shared objects and values. A lambda that
     * captures anything else cannot be shared: after a load, it would still refer to the originals of the copied
     * objects.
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
     * Whether a JDK comparator captures only shared objects, values and stateless lambdas. Reflection cannot read its
     * fields. So this method serialises the comparator, and looks at each object that is written.
     */
    private boolean capturesNoState(Object comparator) {
        List<Object> parts = new ArrayList<>();
        JdkInternals.serialize(comparator, parts::add);
        // Ignore the JDK's own wrappers, such as the array that holds a lambda's captured values.
        parts.removeIf(StatelessFunctionSerializer::onlyLinksOtherParts);
        return parts.stream().allMatch(part -> isSharedOrValue(part) || isStatelessLambda(part));
    }

    /**
     * Returns the current values of the fields. Equal states give equal arrays.
     *
     * @throws Unsupported if a field holds something that cannot be copied exactly
     */
    public long[] save() {
        // Writing a library's collection may make it create a view, such as its key set, and cache that in a field. A
        // second write would then give other bytes. A view is itself a collection, so write again until the number of
        // collections stops growing.
        int previousCollections = 0;
        int collections = writeFields();
        while (collections > previousCollections) {
            previousCollections = collections;
            collections = writeFields();
        }
        int wordsRoundedUp = (out.position() + Long.BYTES - 1) / Long.BYTES;
        long[] words = new long[wordsRoundedUp];
        // Pad the last word with zeros.
        out.writeLong(0);
        ByteBuffer.wrap(out.getBuffer()).asLongBuffer().get(words);
        return words;
    }

    /** Writes the fields to {@link #out}, and returns how many collections of third-party libraries they hold. */
    @SuppressWarnings("nullness:argument") // Kryo writes null too
    private int writeFields() {
        kryo.reset();
        out.reset();
        // Tell Kryo that it has already written the shared objects.
        shared.forEach(kryo.getReferenceResolver()::addWrittenObject);
        int collections = 0;
        for (Field field : fields) {
            try {
                kryo.writeClassAndObject(out, ReflectedClasses.read(field, design));
                collections += kryo.verifyLibraryCollections();
            } catch (RuntimeException | Error e) {
                throw uncopyable(field, e);
            }
        }
        return collections;
    }

    /**
     * Sets the fields to a state that {@link #save} has returned.
     *
     * @throws Unsupported if a field's value cannot be restored exactly
     */
    public void load(long[] words) {
        kryo.reset();
        // Tell Kryo that it has already read the shared objects.
        ReferenceResolver references = kryo.getReferenceResolver();
        shared.forEach(object -> references.setReadObject(references.nextReadId(object.getClass()), object));
        ByteBuffer bytes = ByteBuffer.allocate(words.length * Long.BYTES);
        bytes.asLongBuffer().put(words);
        Input in = new Input(bytes.array());
        for (Field field : fields) {
            try {
                field.set(design, kryo.readClassAndObject(in));
                kryo.verifyLibraryCollections();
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
}
