package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.design.guard.GuardWriter;
import dev.pagetwin.checker.model.design.lines.LineCoverage;
import dev.pagetwin.checker.model.twin.Thrown;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Loads a design's classes with assertions on, rewritten by {@link GuardWriter}. Delegates other classes to pagetwin's loader. */
final class DesignLoader extends URLClassLoader implements LineCoverage.Loader {
    /** The packages whose objects pagetwin must recognise, even if the design's class path has them too. */
    private static final List<String> SHARED = List.of("dev.pagetwin.", "org.eclipse.collections.");

    /** The classes defined so far. */
    final Set<Class<?>> loaded = ConcurrentHashMap.newKeySet();

    /** The lines of those classes that may take an identity hash code. */
    final Set<String> identityHashes = new ConcurrentSkipListSet<>();

    private final LineCoverage lineCoverage = new LineCoverage();

    @SuppressWarnings({"nullness:method.invocation", "nullness:argument"}) // the superclass is ready, and takes null
    DesignLoader(URL[] classpath) {
        super(Thrown.DESIGN_LOADER, classpath, DesignLoader.class.getClassLoader());
        clearAssertionStatus();
        setDefaultAssertionStatus(true);
    }

    @Override
    public LineCoverage lineCoverage() {
        return lineCoverage;
    }

    /** Counts the lines that run in this design and its helpers. Call it before any class is loaded. */
    void countLinesOf(String design) {
        lineCoverage.prepare(design, name -> isShared(name) ? null : classFile(name));
    }

    static boolean isShared(String className) {
        return SHARED.stream().anyMatch(className::startsWith);
    }

    /** In a test, the other directories of the user's build are on pagetwin's class path. They belong to the design too. */
    private @Nullable URL classFile(String name) {
        URL own = findResource(file(name));
        if (own != null) {
            return own;
        }
        URL inherited = getResource(file(name));
        return inherited != null && inherited.getProtocol().equals("file") ? inherited : null;
    }

    /**
     * @throws ClassNotFoundException if neither the design's class path nor pagetwin's has the class
     * @throws ClassFormatError if the class file cannot be rewritten
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (isShared(name) || classFile(name) == null) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> known = findLoadedClass(name);
            return known == null ? findClass(name) : known;
        }
    }

    /**
     * @throws ClassNotFoundException if the class file is missing or unreadable
     * @throws ClassFormatError if the class file cannot be rewritten
     */
    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        URL file = classFile(name);
        if (file == null) {
            throw new ClassNotFoundException(name);
        }
        try (InputStream in = file.openStream()) {
            byte[] code = guarded(name, lineCoverage.withProbes(name, in.readAllBytes()));
            Class<?> type = defineClass(name, code, 0, code.length);
            loaded.add(type);
            return type;
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private static String file(String name) {
        return name.replace('.', '/') + ".class";
    }

    /** A class that cannot be guarded must not run. */
    private byte[] guarded(String name, byte[] code) {
        try {
            return GuardWriter.rewrite(code, this, identityHashes::add);
        } catch (RuntimeException e) {
            throw new ClassFormatError(name + ": " + e.getMessage());
        }
    }
}
