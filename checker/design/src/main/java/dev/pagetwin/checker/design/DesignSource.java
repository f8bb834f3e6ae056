package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * A design that was compiled from a Java file. {@code classes} is a temporary directory, which {@link #discard} or the
 * end of the JVM deletes. {@code directories} are those that javac searched, the file's own first.
 */
public record DesignSource(Path file, String className, Path classes, List<Path> libraries, List<Path> directories) {
    private static final Pattern JAVA_FILE_AND_PARAMETERS = Pattern.compile(".*\\.java(\\([^/]*)?", Pattern.DOTALL);

    private static final Pattern FILE_OF_CLASS =
            Pattern.compile("\\p{javaJavaIdentifierStart}\\p{javaJavaIdentifierPart}*\\.java");

    private static final String SUFFIX = ".java";

    private static final int MAX_BYTES = 4 << 20;

    private static final Set<Path> UNDELETED_DIRECTORIES = ConcurrentHashMap.newKeySet();

    static {
        Runnable deleteAll = () -> UNDELETED_DIRECTORIES.forEach(DesignSource::delete);
        Runtime.getRuntime().addShutdownHook(new Thread(deleteAll, "classes end"));
    }

    public static boolean namesJavaFile(String design) {
        return JAVA_FILE_AND_PARAMETERS.matcher(design).matches();
    }

    /** Returns {@code src/Pool.java} for {@code src/Pool.java(8,true)}. Requires {@link #namesJavaFile}. */
    public static Path fileIn(String design) {
        return Path.of(
                design.substring(0, design.length() - parametersIn(design).length()));
    }

    /** Returns {@code (8,true)} for {@code src/Pool.java(8,true)}, and an empty string if there are no parameters. */
    public static String parametersIn(String design) {
        return design.endsWith(SUFFIX) ? "" : design.substring(design.lastIndexOf(SUFFIX + "(") + SUFFIX.length());
    }

    /** Whether a file is named after a class, unlike an editor's lock file or backup. */
    public static boolean isSourceOfClass(Path file) {
        return FILE_OF_CLASS.matcher(Directories.name(file)).matches();
    }

    static String simpleNameOf(Path file) {
        String name = Directories.name(file);
        return name.substring(0, name.length() - SUFFIX.length());
    }

    /**
     * Checks for the problems that no edit of the file's contents could fix.
     *
     * @throws BadInput if the file is missing, it is not named after a class, or this Java has no compiler
     */
    public static void requireCompilable(Path file) {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new BadInput("--design " + file + ": no such readable file");
        }
        if (!isSourceOfClass(file)) {
            throw new BadInput(
                    "--design " + file + ": is not named after a class; give it the name of the design's class");
        }
        if (ModuleLayer.boot().findModule("jdk.compiler").isEmpty()) {
            throw new BadInput(
                    "--design " + file + ": needs a JDK, and this Java has no compiler; set JAVA_HOME to a JDK");
        }
    }

    /**
     * {@code searched} gets each directory that javac searches, before any file in it is read.
     *
     * @throws BadInput as {@link #requireCompilable} does, or if the file does not declare a class that can be a design
     * @throws JavacError if javac finds an error
     */
    public static DesignSource compile(Path file, List<Path> libraries, Consumer<Path> searched) {
        requireCompilable(file);
        requireSmall(file);
        Set<Path> directories = new LinkedHashSet<>();
        Consumer<Path> noteSearched = searched.andThen(directories::add);
        Path directory = Directories.parent(realPath(file));
        noteSearched.accept(directory);
        Path classes = temporaryDirectory();
        try {
            String className = DesignCompiler.compile(file, directory, libraries, classes, noteSearched);
            // Follow symbolic links in the file's directory, but keep the file's name, which is also the class's name.
            Path absolute = realPath(Directories.parent(file)).resolve(Directories.name(file));
            return new DesignSource(absolute, className, classes, List.copyOf(libraries), List.copyOf(directories));
        } catch (RuntimeException e) {
            delete(classes);
            throw e;
        }
    }

    /** javac holds a whole file in memory, several times over. */
    static void requireSmall(Path file) {
        long size = file.toFile().length();
        if (size > MAX_BYTES) {
            throw new BadInput(file + ": found " + size + " bytes, expected a Java file of at most " + MAX_BYTES);
        }
    }

    private static Path realPath(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            throw new BadInput("--design " + path + ": cannot be read, " + Output.reason(e));
        }
    }

    private static Path temporaryDirectory() {
        try {
            Path directory = Files.createTempDirectory("pagetwin-classes");
            UNDELETED_DIRECTORIES.add(directory);
            return directory;
        } catch (IOException e) {
            throw Directories.cannotWrite(Path.of(System.getProperty("java.io.tmpdir")), e);
        }
    }

    public List<Path> classpath() {
        List<Path> entries = new ArrayList<>(List.of(classes));
        entries.addAll(libraries);
        return entries;
    }

    /** No design that was loaded from these classes may run afterwards. */
    public void discard() {
        delete(classes);
    }

    private static void delete(Path directory) {
        try {
            Directories.delete(directory);
            UNDELETED_DIRECTORIES.remove(directory);
        } catch (IOException e) {
            System.err.println("pagetwin: " + directory + ": cannot be deleted, " + e.getMessage());
        }
    }
}
