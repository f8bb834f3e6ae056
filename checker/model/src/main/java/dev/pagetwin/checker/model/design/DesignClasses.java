package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/** Loads designs from Java classes. The module {@code design}, which depends on this one, supplies the service. */
public interface DesignClasses {
    /** @throws IllegalStateException if {@code pagetwin-design} is not on the class path */
    static DesignClasses find() {
        return lookUp().orElseThrow(() -> new IllegalStateException("pagetwin-design is not on the class path"));
    }

    static Optional<DesignClasses> lookUp() {
        return ServiceLoader.load(DesignClasses.class, DesignClasses.class.getClassLoader())
                .findFirst();
    }

    /**
     * Replays the steps, and returns the full names of the top-level classes of {@code impl} that the last one has run,
     * in the order of their first calls.
     *
     * @param design the {@code design} field of a counterexample, which must name one of pagetwin's own
     */
    List<String> implClassesOfLastStep(String design, Bounds bounds, Compare compare, List<Op> ops);

    /**
     * {@code name} is the class's full name with any parameters, as in {@code example.Pool(8,true)}.
     *
     * @throws DesignException if there is no such class, or it is not a design
     */
    Design load(String name, List<Path> classpath) throws DesignException;

    /** Packs the classes of a class path into one archive, for a worker that cannot read the class path. */
    byte[] pack(List<Path> classpath);

    /** @throws IOException if the files cannot be written */
    List<Path> unpack(byte[] archive) throws IOException;
}
