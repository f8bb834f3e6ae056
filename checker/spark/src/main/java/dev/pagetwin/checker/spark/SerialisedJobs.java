package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.Cluster.Job;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;

/** Spark carries jobs and results only as bytes, so that pagetwin's own class loader can deserialise them. */
final class SerialisedJobs {
    private SerialisedJobs() {}

    static byte[] run(byte[] job) {
        return serialise(((Job<?>) deserialise(job)).run());
    }

    static byte[] serialise(Object object) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(object);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static Object deserialise(byte[] bytes) {
        try (ObjectInputStream in = new ApplicationObjectStream(new ByteArrayInputStream(bytes))) {
            return in.readObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Resolves classes from the application jar, which executors receive after they start. */
    private static final class ApplicationObjectStream extends ObjectInputStream {
        private ApplicationObjectStream(InputStream in) throws IOException {
            super(in);
        }

        /** @throws ClassNotFoundException if pagetwin's class loader lacks the class */
        @Override
        protected Class<?> resolveClass(ObjectStreamClass described) throws ClassNotFoundException {
            return Class.forName(described.getName(), /* initialize= */ false, SerialisedJobs.class.getClassLoader());
        }
    }
}
