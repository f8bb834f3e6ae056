package dev.pagetwin.checker.model.code;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

public final class SourceFileSearch {
    /** With Gradle, the class path has {@code build/classes/java/main}, which is four levels below the root. */
    private static final int LEVELS_UP = 4;

    private static final List<String> SOURCE_ROOTS = List.of("", "src/main/java", "src/test/java", "src");

    private static final Path WORKING_DIRECTORY = Path.of("");

    private static final String DEFAULT_PACKAGE = "";

    private SourceFileSearch() {}

    static @Nullable Path findOwnFile(String file) {
        Path pagetwinRoot = Path.of(System.getProperty("pagetwin.root", ""));
        return findNear(List.of(pagetwinRoot, WORKING_DIRECTORY), Set.of(DEFAULT_PACKAGE), file);
    }

    /** Guesses where a file that a stack frame names is, in the project that a class was built in. */
    public static @Nullable Path findNearClass(Class<?> loaded, List<Path> classpath, String file) {
        List<Path> startDirectories = new ArrayList<>(classpath);
        startDirectories.add(WORKING_DIRECTORY);
        return findNear(startDirectories, packageDirectories(loaded), file);
    }

    private static Set<String> packageDirectories(Class<?> loaded) {
        Set<String> packages = new LinkedHashSet<>();
        for (Class<?> type = loaded; type != null; type = type.getSuperclass()) {
            packages.add(type.getPackageName().replace('.', '/'));
        }
        packages.add(DEFAULT_PACKAGE);
        return packages;
    }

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
