package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.code.DesignOrigin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks on the disk for a source file that a report names. The file is either one of pagetwin's own, or part of a
 * user's design (the implementation under test).
 *
 * <p>A user's file is known only by its bare name, from a stack frame, so its directory may have to be guessed. For
 * example, if the class path has {@code proj/target/classes} and the design is in the package {@code example}, one of
 * the guesses for {@code BySlot.java} is {@code proj/src/main/java/example/BySlot.java}.
 */
final class SourceFileSearch {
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

    /**
     * Returns the path of the file; null if it is not found.
     *
     * @param origin where the design has come from
     */
    static @Nullable Path find(String file, DesignOrigin origin) {
        // Only a user's design has classes that were loaded at run time. Only pagetwin's own files have a '/'.
        boolean isUsersFile = !origin.classes().isEmpty() && !file.contains("/");
        return isUsersFile ? findUsersFile(file, origin) : findOwnFile(file);
    }

    private static @Nullable Path findOwnFile(String file) {
        Path pagetwinRoot = Path.of(System.getProperty("pagetwin.root", ""));
        return findNear(List.of(pagetwinRoot, WORKING_DIRECTORY), Set.of(DEFAULT_PACKAGE), file);
    }

    /** Tries the directories from which the design was compiled, and then guesses. */
    private static @Nullable Path findUsersFile(String file, DesignOrigin origin) {
        for (Path directory : origin.sourceDirectories()) {
            if (Files.isRegularFile(directory.resolve(file))) {
                return directory.resolve(file);
            }
        }
        List<Path> startDirectories = new ArrayList<>(origin.classpath());
        startDirectories.add(WORKING_DIRECTORY);
        return findNear(startDirectories, packageDirectories(origin), file);
    }

    /** The packages of the design's classes and their superclasses, as directories such as "com/example". */
    private static Set<String> packageDirectories(DesignOrigin origin) {
        Set<String> packages = new LinkedHashSet<>();
        for (Class<?> loaded : origin.classes()) {
            for (Class<?> type = loaded; type != null; type = type.getSuperclass()) {
                packages.add(type.getPackageName().replace('.', '/'));
            }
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
