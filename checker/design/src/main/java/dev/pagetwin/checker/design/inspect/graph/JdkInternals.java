package dev.pagetwin.checker.design.inspect.graph;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/** Looks into JDK objects by serialising them, since reflection cannot read their fields. */
public final class JdkInternals {
    private JdkInternals() {}

    /**
     * {@code visitor} gets each object reached. The bytes omit those that are not serialisable classes of the JDK.
     *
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
