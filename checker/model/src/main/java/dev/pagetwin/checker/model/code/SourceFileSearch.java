package dev.pagetwin.checker.model.code;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Looks on the disk for a source file that a report names. */
public final class SourceFileSearch {
    /**
     * How many parent directories the search for a project's root tries. With Gradle, the class path has
     * {@code build/classes/java/main}, which is four levels below the root.
     */
    private static final int LEVELS_UP = 4;

    /** Where a project may keep its sources. */
    private static final List<String> SOURCE_ROOTS = List.of("", "src/main/java", "src/test/java", "src");

    private static final Path WORKING_DIRECTORY = Path.of("");

    /** The directory of the default package, relative to a source root. */
    private static final String DEFAULT_PACKAGE = "";

    private SourceFileSearch() {}

    /** Finds one of pagetwin's own files by its path in a checkout. Returns null if the file is not found. */
    static @Nullable Path findOwnFile(String file) {
        Path pagetwinRoot = Path.of(System.getProperty("pagetwin.root", ""));
        return findNear(List.of(pagetwinRoot, WORKING_DIRECTORY), Set.of(DEFAULT_PACKAGE), file);
    }

    /**
     * Guesses where a source file is, in the project that a class was built in. Returns null if no guess is right.
     *
     * <p>For example, if the class path has {@code proj/target/classes} and the class is in the package
     * {@code example}, one guess for {@code BySlot.java} is {@code proj/src/main/java/example/BySlot.java}.
     *
     * @param file a file name without directories, as a stack frame has it
     */
    public static @Nullable Path findNearClass(Class<?> loaded, List<Path> classpath, String file) {
        List<Path> startDirectories = new ArrayList<>(classpath);
        startDirectories.add(WORKING_DIRECTORY);
        return findNear(startDirectories, packageDirectories(loaded), file);
    }

    /** The packages of a class and its superclasses, as directories such as "com/example". */
    private static Set<String> packageDirectories(Class<?> loaded) {
        Set<String> packages = new LinkedHashSet<>();
        for (Class<?> type = loaded; type != null; type = type.getSuperclass()) {
            packages.add(type.getPackageName().replace('.', '/'));
        }
        packages.add(DEFAULT_PACKAGE);
        return packages;
    }

    /** Tries each start directory, and its nearest parents, as the root of a project. */
    private static @Nullable Path findNear(List<Path> startDirectories, Set<String> packages, String file) {
        for (Path start : startDirectories) {
            Path directory = start.toAbsolutePath().normalize();
            for (int level = 0; level <= LEVELS_UP && directory != null; level++) {
                Path found = findInProject(directory, packages, file);
                if (found != null) {
                    return found;
                }
                directory = directory.getParent();
            }
        }
        return null;
    }

    /** Tries {@code project/root/package/file} for each package and each of the {@link #SOURCE_ROOTS}. */
    private static @Nullable Path findInProject(Path project, Set<String> packages, String file) {
        for (String packageDirectory : packages) {
            for (String root : SOURCE_ROOTS) {
                Path candidate = project.resolve(root).resolve(packageDirectory).resolve(file);
                if (Files.isRegularFile(candidate)) {
                    return candidate;
                }
            }
        }
        return null;
    }
}
