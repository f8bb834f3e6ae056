package dev.pagetwin.checker.design.guard;

import dev.pagetwin.checker.model.guard.CodeOrigin;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Tells by the name of a class loader whether a class belongs to a user's design, or to one of its libraries. */
public final class ClassOrigin {
    public static final String LIBRARY_LOADER = "design-library";

    private ClassOrigin() {}

    public static boolean isInDesign(Class<?> type) {
        return hasName(type.getClassLoader(), CodeOrigin.DESIGN_LOADER);
    }

    /** Null stands for the JDK's bootstrap loader. */
    public static boolean loadsLibraries(@Nullable ClassLoader loader) {
        return hasName(loader, LIBRARY_LOADER);
    }

    private static boolean hasName(@Nullable ClassLoader loader, String name) {
        return loader != null && name.equals(loader.getName());
    }
}
