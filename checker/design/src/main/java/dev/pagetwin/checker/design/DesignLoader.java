package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.GuardWriter;
import dev.pagetwin.checker.design.inspect.Loggers;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.model.guard.Thrown;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The class loader of a user's design (the implementation under test) and of everything that the design uses. It sorts
 * classes into four groups:
 *
 * <ul>
 *   <li>Shared classes, which belong to the JDK or to pagetwin, come from the parent loader.
 *   <li>Tools, which are logging frameworks and test libraries, are loaded unchanged.
 *   <li>The design's {@linkplain #isOwn own} classes are defined anew by this loader, with assertions on. Two kinds of
 *       code are inserted into them. Probes record line coverage. Guards ({@link GuardWriter}) stop endless loops and
 *       calls such as {@code System.exit}. Reports name source lines only of these classes.
 *   <li>All other classes are libraries. A second loader defines them anew, with assertions and guards but without
 *       probes.
 * </ul>
 *
 * <p>The group does not depend on whether a class is on the design's class path or on the parent's. So a JUnit test and
 * the command line treat a design alike.
 */
final class DesignLoader extends URLClassLoader implements LineCoverage.Loader {
    /** The packages whose objects pagetwin must recognise, even if the design's class path has them too. */
    private static final List<String> SHARED = List.of("dev.pagetwin.", "org.eclipse.collections.");

    /** Assertion libraries, and the runtimes of coverage agents. */
    private static final List<String> TEST_TOOLS = List.of(
            "org.junit.",
            "org.opentest4j.",
            "org.assertj.",
            "org.hamcrest.",
            "net.jqwik.",
            "org.jacoco.",
            "com.intellij.rt.");

    static {
        // This loader and the LibraryLoader call each other. They lock per class name, since a lock per loader could
        // deadlock.
        registerAsParallelCapable();
    }

    /** The classes defined so far, including the classes of libraries. */
    final Set<Class<?>> loaded = ConcurrentHashMap.newKeySet();

    /** The lines of the design's own classes that may use an identity hash code, which differs from run to run. */
    final Set<String> identityHashes = new ConcurrentSkipListSet<>();

    /** Captures up to two leading parts of a class's package, such as {@code com.arm.} of {@code com.arm.mte.Pool}. */
    private static final String ORGANISATION = "^((?:[^.]+\\.){0,2}).*";

    /** The full name of the design's class. */
    private final String design;

    private final ClassLoader parent;
    private final URLClassLoader tools;
    private final LibraryLoader libraries;
    private final Map<String, Boolean> ownByPackage = new ConcurrentHashMap<>();
    private final LineCoverage lineCoverage = new LineCoverage();
    private volatile boolean usesJars;

    @SuppressWarnings({"nullness:method.invocation", "nullness:argument", "nullness:assignment"
    }) // the superclass is ready
    DesignLoader(String design, URL[] classpath, ClassLoader parent) {
        super(Thrown.DESIGN_LOADER, classpath, parent);
        this.design = design;
        this.parent = parent;
        this.tools = new URLClassLoader(classpath, parent);
        this.libraries = new LibraryLoader(this);
        for (ClassLoader loader : List.<ClassLoader>of(this, libraries)) {
            loader.clearAssertionStatus();
            loader.setDefaultAssertionStatus(true);
        }
    }

    /** A loader of the same classes, in which none has run yet. */
    DesignLoader fresh() {
        return new DesignLoader(design, getURLs(), parent);
    }

    @Override
    public LineCoverage lineCoverage() {
        return lineCoverage;
    }

    void closeJars() {
        try (tools) {
            close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether the design has needed a class from a jar, other than pagetwin's. */
    boolean usesJars() {
        return usesJars;
    }

    static boolean isShared(String className) {
        return SHARED.stream().anyMatch(className::startsWith);
    }

    private static boolean isTool(String className) {
        return Loggers.isInFramework(className) || TEST_TOOLS.stream().anyMatch(className::startsWith);
    }

    /** The file of one of the design's own classes; null for any other class. */
    @Nullable
    URL ownClassFile(String name) {
        URL file = isShared(name) || isTool(name) ? null : classFile(name);
        return file != null && isOwn(name, file) ? file : null;
    }

    /**
     * Whether a class is the user's own, and not a library's. This is a guess. A class counts as the user's own if it
     * lies in a directory and not in a jar, if its package begins like the design's package, or if it refers to
     * pagetwin. A package cannot be split between two loaders, so the first class that is asked about decides for its
     * whole package.
     */
    private boolean isOwn(String name, URL file) {
        String packageWithDot = name.substring(0, name.lastIndexOf('.') + 1);
        return ownByPackage.computeIfAbsent(
                packageWithDot,
                packageName -> isInDirectory(file) || beginsLikeDesign(packageName) || refersToPagetwin(file));
    }

    /** A class file has the names of all classes that it uses as plain text. */
    private static boolean refersToPagetwin(URL classFile) {
        return new String(read(classFile), StandardCharsets.ISO_8859_1).contains("dev/pagetwin/");
    }

    /** Compares the first two parts of the design's package, such as {@code com.arm.}. */
    private boolean beginsLikeDesign(String packageName) {
        String organisation = design.replaceFirst(ORGANISATION, "$1");
        return organisation.isEmpty() ? packageName.isEmpty() : packageName.startsWith(organisation);
    }

    private static boolean isInDirectory(URL file) {
        return file.getProtocol().equals("file");
    }

    /** The file of a class; null if the class is missing or the JDK's. */
    @Nullable
    URL classFile(String name) {
        String path = name.replace('.', '/') + ".class";
        URL inherited = parent.getResource(path);
        boolean isInJdk = inherited != null && inherited.getProtocol().equals("jrt");
        if (isInJdk) {
            return null;
        }
        URL given = findResource(path);
        return given != null ? given : inherited;
    }

    /**
     * @throws ClassNotFoundException if neither the design's class path nor the parent has the class
     * @throws ClassFormatError if the class file cannot be rewritten
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        URL file = isShared(name) ? null : classFile(name);
        if (file == null) {
            return super.loadClass(name, resolve);
        }
        if (!isInDirectory(file)) {
            usesJars = true;
        }
        return isTool(name) ? tools.loadClass(name) : findClass(name);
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
        synchronized (getClassLoadingLock(name)) {
            try {
                Class<?> type = isOwn(name, file) ? define(name, file) : libraries.define(name, file);
                loaded.add(type);
                return type;
            } catch (UncheckedIOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    private Class<?> define(String name, URL file) {
        Class<?> known = findLoadedClass(name);
        if (known != null) {
            return known;
        }
        byte[] code = guarded(name, lineCoverage.withProbes(name, read(file)), this, identityHashes::add);
        return defineClass(name, code, 0, code.length);
    }

    private static byte[] read(URL file) {
        try (InputStream in = file.openStream()) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds the guards to a class file. If that fails, the class is rejected, since it must not run unguarded. */
    private static byte[] guarded(String name, byte[] code, ClassLoader loader, Consumer<String> identityHashes) {
        try {
            return GuardWriter.rewrite(code, loader, identityHashes);
        } catch (RuntimeException e) {
            throw new ClassFormatError(name + ": " + e.getMessage());
        }
    }

    /**
     * Defines the classes of libraries. They have a loader of their own so that the loader's name shows whether a stack
     * frame or an object belongs to a library or to the user.
     */
    private static final class LibraryLoader extends ClassLoader {
        static {
            registerAsParallelCapable();
        }

        private final DesignLoader designLoader;

        LibraryLoader(DesignLoader designLoader) {
            super(Thrown.LIBRARY_LOADER, designLoader);
            this.designLoader = designLoader;
        }

        /** @throws ClassNotFoundException if the design's loader, which does the locking, does not find the class */
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            return designLoader.loadClass(name, resolve);
        }

        Class<?> define(String name, URL file) {
            Class<?> known = findLoadedClass(name);
            if (known != null) {
                return known;
            }
            byte[] code = guarded(name, read(file), this, /* identityHashes= */ line -> {});
            return defineClass(name, code, 0, code.length);
        }
    }
}
