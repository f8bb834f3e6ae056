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
 * The result of compiling a design (an implementation under test) that the user has given as a Java source file. The
 * class files are in a temporary directory, which is deleted by {@link #discard}, or else when the JVM ends.
 *
 * <p>The static methods parse the value of {@code --design}, and compile the file. The value is a path, optionally
 * followed by parameters for the constructor, as in {@code src/Pool.java(8,true)}.
 *
 * @param file the absolute path of the Java file
 * @param className the full name of the class that the file is named after
 * @param classes the temporary directory with the class files
 * @param libraries the user's class path
 * @param directories where the compiler has looked for sources, beginning with the file's own directory
 */
public record DesignSource(Path file, String className, Path classes, List<Path> libraries, List<Path> directories) {
    /** Matches {@code src/Pool.java}, and also such a path followed by "(" and any text without a slash. */
    private static final Pattern JAVA_FILE_AND_PARAMETERS = Pattern.compile(".*\\.java(\\([^/]*)?", Pattern.DOTALL);

    /** Matches a Java identifier followed by {@code .java}. */
    private static final Pattern FILE_OF_CLASS =
            Pattern.compile("\\p{javaJavaIdentifierStart}\\p{javaJavaIdentifierPart}*\\.java");

    private static final String SUFFIX = ".java";

    private static final int MAX_BYTES = 4 << 20;

    /** The temporary directories that are not deleted yet. */
    private static final Set<Path> UNDELETED_DIRECTORIES = ConcurrentHashMap.newKeySet();

    static {
        Runnable deleteAll = () -> UNDELETED_DIRECTORIES.forEach(DesignSource::delete);
        Runtime.getRuntime().addShutdownHook(new Thread(deleteAll, "classes end"));
    }

    /** Whether the value of {@code --design} names a Java file, with or without parameters. */
    public static boolean namesJavaFile(String design) {
        return JAVA_FILE_AND_PARAMETERS.matcher(design).matches();
    }

    /**
     * Returns {@code src/Pool.java} for {@code src/Pool.java(8,true)}. The text must satisfy {@link #namesJavaFile}.
     */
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
     * Compiles a file, together with the other source files that it refers to.
     *
     * @param searched is called with each directory in which the compiler looks for sources, before the compiler reads
     *     any file in that directory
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

    /** The class path on which the design runs. */
    public List<Path> classpath() {
        List<Path> entries = new ArrayList<>(List.of(classes));
        entries.addAll(libraries);
        return entries;
    }

    /** Deletes the classes. No design that was loaded from them may run afterwards. */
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
