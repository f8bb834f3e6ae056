package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.design.lines.ClassBytes;
import java.net.URL;

/**
 * Defines the classes of the libraries that a user's design (the implementation under test) uses, on behalf of a
 * {@link DesignClassLoader}. Because this is a separate loader, the name of a class's loader tells whether the class
 * belongs to a library or to the design itself.
 */
final class LibraryLoader extends ClassLoader {
    static {
        registerAsParallelCapable();
    }

    private final DesignClassLoader designLoader;

    LibraryLoader(DesignClassLoader designLoader) {
        super(ClassOrigin.LIBRARY_LOADER, designLoader);
        this.designLoader = designLoader;
    }

    /**
     * Leaves every request to the design's loader. That loader does the locking, and calls {@link #define} if the class
     * belongs to a library.
     *
     * @throws ClassNotFoundException if the design's loader does not find the class
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        return designLoader.loadClass(name, resolve);
    }

    /** Defines a class, with guards that stop endless loops and calls such as {@code System.exit}. */
    Class<?> define(String name, URL file) {
        Class<?> alreadyDefined = findLoadedClass(name);
        if (alreadyDefined != null) {
            return alreadyDefined;
        }
        byte[] original = ClassBytes.read(file);
        byte[] guarded = DesignClassLoader.addGuards(name, original, this, /* identityHashes= */ line -> {});
        return defineClass(name, guarded, 0, guarded.length);
    }
}
