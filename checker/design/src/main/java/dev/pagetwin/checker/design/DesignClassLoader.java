package dev.pagetwin.checker.design;

import dev.pagetwin.checker.design.guard.ClassOrigin;
import dev.pagetwin.checker.design.guard.GuardWriter;
import dev.pagetwin.checker.design.lines.ClassBytes;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.design.trace.LastWrites;
import dev.pagetwin.checker.model.guard.CodeOrigin;
import java.io.IOException;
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
 * Loads a user's design. Its own classes get guards ({@link GuardWriter}) and line coverage, and its libraries only
 * guards ({@link LibraryLoader}). Logging and test libraries ("tools") are loaded unchanged. The JDK, pagetwin and
 * Eclipse Collections are shared with the parent. The design may be on this loader's class path (command line) or on
 * the parent's (JUnit).
 */
final class DesignClassLoader extends URLClassLoader implements LineCoverage.Loader {
    static {
        // This loader and the LibraryLoader call each other, so a lock per loader could deadlock.
        registerAsParallelCapable();
    }

    /** The classes defined so far, including the classes of libraries. */
    final Set<Class<?>> loadedClasses = ConcurrentHashMap.newKeySet();

    /** Named as the likely cause if a failure does not repeat, since identity hash codes differ between runs. */
    final Set<String> linesWithIdentityHashes = new ConcurrentSkipListSet<>();

    private final String designName;

    private final ClassLoader parent;
    private final URLClassLoader toolLoader;

    private final LibraryLoader libraryLoader;
    private final OwnClassDetector ownClasses;

    private final LineCoverage lineCoverage = new LineCoverage();
    private volatile boolean usesJars;
    private volatile boolean probesWrites;

    // "this" is used only as a ClassLoader, and that part is initialised.
    @SuppressWarnings({"nullness:method.invocation", "nullness:argument", "nullness:assignment"})
    DesignClassLoader(String designName, URL[] classpath, ClassLoader parent) {
        super(CodeOrigin.DESIGN_LOADER, classpath, parent);
        this.designName = designName;
        this.parent = parent;
        this.ownClasses = new OwnClassDetector(designName);
        this.toolLoader = new URLClassLoader(classpath, parent);
        this.libraryLoader = new LibraryLoader(this);
        // Turn assertions on, whatever the JVM's -ea and -da options say.
        for (ClassLoader loader : List.<ClassLoader>of(this, libraryLoader)) {
            loader.clearAssertionStatus();
            loader.setDefaultAssertionStatus(true);
        }
    }

    /** Returns a new loader for the same design, in which no class has been initialised yet. */
    DesignClassLoader newLoaderForSameDesign() {
        return new DesignClassLoader(designName, getURLs(), parent);
    }

    /** Adds the probes of {@link LastWrites} to the classes that are loaded from now on. */
    void probeWrites() {
        probesWrites = true;
    }

    @Override
    public LineCoverage lineCoverage() {
        return lineCoverage;
    }

    /** Loads what the design may need later, so that the constants of those classes are known before any run. */
    void loadOwnClasses() {
        for (String name : lineCoverage.classNames()) {
            try {
                loadClass(name, /* resolve= */ false);
            } catch (ClassNotFoundException e) {
                throw new NoClassDefFoundError(name);
            }
        }
    }

    void closeJars() {
        try (toolLoader) {
            close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether the design has needed a class from a jar, other than pagetwin's. */
    boolean usesJars() {
        return usesJars;
    }

    /** The file of one of the design's own classes; null for any other class. */
    @Nullable
    URL ownClassFile(String name) {
        if (UnchangedClasses.isShared(name) || UnchangedClasses.isTool(name)) {
            return null;
        }
        URL file = classFile(name);
        return file != null && ownClasses.isOwn(name, file) ? file : null;
    }

    /** Prefers the design's class path to the parent's. Null if the class is missing or belongs to the JDK. */
    @Nullable
    URL classFile(String name) {
        String path = name.replace('.', '/') + ".class";
        URL onParentPath = parent.getResource(path);
        boolean isInJdk = onParentPath != null && onParentPath.getProtocol().equals("jrt");
        if (isInJdk) {
            return null;
        }
        URL onDesignPath = findResource(path);
        return onDesignPath != null ? onDesignPath : onParentPath;
    }

    /**
     * Does not ask the parent first, since it would return the design's classes unchanged.
     *
     * @throws ClassNotFoundException if neither the design's class path nor the parent has the class
     * @throws ClassFormatError if the class file cannot be rewritten
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (UnchangedClasses.isShared(name)) {
            return super.loadClass(name, resolve);
        }
        URL file = classFile(name);
        if (file == null) {
            // The class is in the JDK or is missing, so leave it to the parent.
            return super.loadClass(name, resolve);
        }
        if (!OwnClassDetector.isInDirectory(file)) {
            usesJars = true;
        }
        return UnchangedClasses.isTool(name) ? toolLoader.loadClass(name) : findClass(name);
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
                Class<?> type =
                        ownClasses.isOwn(name, file) ? defineOwnClass(name, file) : libraryLoader.define(name, file);
                loadedClasses.add(type);
                return type;
            } catch (UncheckedIOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    private Class<?> defineOwnClass(String name, URL file) {
        Class<?> alreadyDefined = findLoadedClass(name);
        if (alreadyDefined != null) {
            return alreadyDefined;
        }
        byte[] withProbes = lineCoverage.withProbes(name, ClassBytes.read(file));
        byte[] guarded = addGuards(name, withProbes, this, linesWithIdentityHashes::add);
        byte[] code = probesWrites ? LastWrites.withProbes(guarded) : guarded;
        return defineClass(name, code, 0, code.length);
    }

    /**
     * Rejects a class that cannot be rewritten, since it must not run unguarded.
     *
     * @param identityHashes receives each source line that may use an identity hash code
     */
    static byte[] addGuards(String name, byte[] code, ClassLoader loader, Consumer<String> identityHashes) {
        try {
            return GuardWriter.rewrite(code, loader, identityHashes);
        } catch (RuntimeException e) {
            throw new ClassFormatError(name + ": " + e.getMessage());
        }
    }

    /** Defines a design's library classes. It is separate so that a loader's name tells them from the design's own. */
    private static final class LibraryLoader extends ClassLoader {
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

    /**
     * Guesses whether a class is the design's own or a library's. It is its own if it lies in a directory, shares the
     * first two parts of the design's package, or refers to pagetwin.
     */
    private static final class OwnClassDetector {
        private static final String ORGANISATION = "^((?:[^.]+\\.){0,2}).*";

        private final String designName;

        private final Map<String, Boolean> ownByPackage = new ConcurrentHashMap<>();

        OwnClassDetector(String designName) {
            this.designName = designName;
        }

        /** All classes of a package must go to the same loader, so the package's first class decides. */
        boolean isOwn(String name, URL file) {
            String packageWithDot = name.substring(0, name.lastIndexOf('.') + 1);
            return ownByPackage.computeIfAbsent(
                    packageWithDot,
                    packageName -> isInDirectory(file) || beginsLikeDesign(packageName) || refersToPagetwin(file));
        }

        static boolean isInDirectory(URL file) {
            return file.getProtocol().equals("file");
        }

        private boolean beginsLikeDesign(String packageName) {
            String organisation = designName.replaceFirst(ORGANISATION, "$1");
            return organisation.isEmpty() ? packageName.isEmpty() : packageName.startsWith(organisation);
        }

        /** A class file names the classes that it uses in plain text, so a search of its bytes is enough. */
        private static boolean refersToPagetwin(URL classFile) {
            return new String(ClassBytes.read(classFile), StandardCharsets.ISO_8859_1).contains("dev/pagetwin/");
        }
    }
}
