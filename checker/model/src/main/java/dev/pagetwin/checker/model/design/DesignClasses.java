package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/**
 * Loads designs from Java classes, for {@link SuiteDesigns} and for the workers of a cluster. The module {@code design}
 * implements this interface. That module depends on this one, so the implementation is found with a
 * {@link ServiceLoader}.
 */
public interface DesignClasses {
    /**
     * Finds the service.
     *
     * @throws IllegalStateException if {@code pagetwin-design} is not on the class path
     */
    static DesignClasses find() {
        return ServiceLoader.load(DesignClasses.class, DesignClasses.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("pagetwin-design is not on the class path"));
    }

    /**
     * Loads a design.
     *
     * @param name the full name of the class, and its parameters if it has any: {@code example.Pool(8,true)}
     * @param classpath where to look besides pagetwin itself: jar files and directories
     * @throws DesignException if there is no such class, or it is not a design
     */
    Design load(String name, List<Path> classpath) throws DesignException;

    /** Packs the classes of a class path into one archive, for a worker that cannot read the class path. */
    byte[] pack(List<Path> classpath);

    /**
     * Stores the result of {@link #pack} in temporary files, and returns the class path that they form.
     *
     * @throws IOException if the files cannot be written
     */
    List<Path> unpack(byte[] archive) throws IOException;
}
