package dev.pagetwin.checker.design.inspect.graph;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/**
 * Looks into objects of the JDK, such as a lock or a comparator. Reflection cannot read their fields, but Java's
 * serialisation can, and it shows every object that it writes to a hook of the stream.
 */
public final class JdkInternals {
    private JdkInternals() {}

    /**
     * Serialises an object, and returns the bytes.
     *
     * @param visitor gets each object that the serialisation reaches. An object is left out of the returned bytes
     *     unless it is serialisable and its class belongs to the JDK
     * @throws UncheckedIOException if the object cannot be serialised
     */
    public static byte[] serialize(Object object, Consumer<Object> visitor) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new VisitingStream(bytes, visitor)) {
            out.writeObject(object);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Shows each object to a visitor, and writes an empty string in place of an object that must be left out. */
    private static final class VisitingStream extends ObjectOutputStream {
        private final Consumer<Object> visitor;

        VisitingStream(OutputStream out, Consumer<Object> visitor) throws IOException {
            super(out);
            this.visitor = visitor;
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object part) {
            visitor.accept(part);
            return part instanceof Serializable && ReflectedClasses.isJdk(part.getClass()) ? part : "";
        }
    }
}
