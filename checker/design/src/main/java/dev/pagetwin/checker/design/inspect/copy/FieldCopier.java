package dev.pagetwin.checker.design.inspect.copy;

import com.esotericsoftware.kryo.kryo5.io.Input;
import com.esotericsoftware.kryo.kryo5.io.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.path.shared.TagAccess;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Saves some fields of one instance of a design as an array of longs, and loads such an array back into the same
 * fields. An exhaustive search needs this to return to earlier states, unless the design's own {@code save} and
 * {@code load} cover them. {@link ExactKryo} does the serialisation. Not thread-safe.
 *
 * <p>Some objects, such as static constants, must keep their identity. These {@link SharedObjects} are not copied.
 */
public final class FieldCopier {
    private final DesignHooks design;
    private final List<Field> fields;
    private final ExactKryo kryo;
    private final SharedObjects shared;
    private final Output out = new Output(/* bufferSize= */ 256, /* maxBufferSize= */ -1);

    /**
     * Creates the copier of a design that has just booted.
     *
     * @param fields the fields to save and load
     * @param tagAllocator the kernel's allocator of the byte arrays in which a design saves tags
     * @param services the kernel's objects that the design was given at boot
     * @param classes the user's classes, whose constants the design may compare by identity
     */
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
     * Returns the current values of the fields. Equal states give equal arrays, unless a collection's internal
     * layout is copied and depends on the collection's history.
     *
     * @throws Unsupported if a field holds something that cannot be copied exactly
     */
    public long[] save() {
        // Writing a library's map may change it: the map creates a view, such as its key set, and caches that in a
        // field. The same state would then give other bytes the next time. So write until no new view appears. A view
        // is itself a collection, so a new view shows as a larger number of collections.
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

    /** Writes the fields to {@link #out}, and returns how many library collections were copied field by field. */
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

    /**
     * Sets the fields to a state that {@link #save} has returned.
     *
     * @throws Unsupported if a field's value cannot be restored exactly
     */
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
}
