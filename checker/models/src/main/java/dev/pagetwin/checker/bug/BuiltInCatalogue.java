package dev.pagetwin.checker.bug;

import dev.pagetwin.checker.catalogue.Catalogue;
import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.DesignException;
import dev.pagetwin.checker.design.Designs;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.twin.Design;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Provides {@link SeededBugs} and {@link Designs} as a service. */
public final class BuiltInCatalogue implements Catalogue {
    @Override
    public @Nullable SeededBug bug(String id) {
        return SeededBugs.named(id);
    }

    @Override
    public Design design(String name, List<Path> classpath) {
        Design known = Designs.named(name);
        if (known != null) {
            return known;
        }
        try {
            return UserDesign.load(name, classpath);
        } catch (DesignException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
