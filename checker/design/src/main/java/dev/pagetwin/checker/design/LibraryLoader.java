package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.design.lines.ClassBytes;
import java.net.URL;

/** Defines a design's library classes. It is separate so that a loader's name tells them from the design's own. */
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
     * The design's loader does the locking, and calls {@link #define} for a library's class.
     *
     * @throws ClassNotFoundException if the design's loader does not find the class
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        return designLoader.loadClass(name, resolve);
    }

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
