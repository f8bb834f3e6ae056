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
}
