package dev.pagetwin.checker.catalogue;

import dev.pagetwin.checker.twin.Design;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Looks up seeded bugs and designs by name, so that the search does not depend on the module that defines them. */
public interface Catalogue {
    /** The seeded bug with this id, or null. */
    @Nullable
    SeededBug bug(String id);

    /** The built-in design with this name, or else the class with this name on the given class path. */
    Design design(String name, List<Path> classpath);

    /** The catalogue provided by pagetwin-models. */
    static Catalogue load() {
        return ServiceLoader.load(Catalogue.class, Catalogue.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("pagetwin-models is not on the class path"));
    }
}
