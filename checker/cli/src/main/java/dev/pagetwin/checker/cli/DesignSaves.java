package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.FileWatch;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.design.DesignSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files of a design, for {@link FileWatch}. Each poll lists them again, since file system events would be lost when
 * a parent directory moves or a symbolic link is retargeted. Not thread-safe.
 */
final class DesignSaves {
    static final Duration POLL_INTERVAL = Duration.ofMillis(150);

    private static final Pattern CLASS_OR_JAR = Pattern.compile(".*\\.(class|jar|JAR)");
    private static final Pattern PACKAGE_NAME = Pattern.compile("\\p{javaJavaIdentifierPart}+");

    private final Set<Path> sourceDirectories;
    private final FileWatch<Path> watch;

    DesignSaves(List<Path> watchedPaths) {
        Set<Path> directories = new LinkedHashSet<>();
        this.sourceDirectories = directories;
        this.watch = new FileWatch<>(POLL_INTERVAL, () -> stampAll(watchedPaths, directories));
    }

    void beginRound() {
        sourceDirectories.clear();
        watch.begin();
    }

    /** Call this before the files are compiled, so that no save is missed. */
    void watchSourceDirectory(Path directory) {
        if (sourceDirectories.add(directory)) {
            watch.addInitialStamps(stamp(sourcesIn(directory)));
        }
    }

    boolean hasChanged() {
        return watch.hasChanged();
    }

    /** Returns the names of the changed files once a save is complete, or none if the command is stopped first. */
    List<String> awaitSave(Stop stop) {
        return watch.awaitSave(stop).stream()
                .sorted()
                .map(Directories::name)
                .distinct()
                .toList();
    }

    private static Map<Path, String> stampAll(List<Path> watchedPaths, Set<Path> sourceDirectories) {
        List<Path> files = new ArrayList<>();
        for (Path path : watchedPaths) {
            files.addAll(Files.isDirectory(path) ? classesAndJarsBelow(path) : List.of(path));
        }
        sourceDirectories.forEach(directory -> files.addAll(sourcesIn(directory)));
        return stamp(files);
    }

    private static Map<Path, String> stamp(List<Path> files) {
        Map<Path, String> stamps = new HashMap<>();
        files.forEach(file -> stamps.put(file, FileWatch.stampOf(file)));
        stamps.values().removeIf(String::isEmpty);
        return stamps;
    }

    /** Other files may be pagetwin's own reports, so they are ignored. */
    private static List<Path> classesAndJarsBelow(Path top) {
        List<Path> files = new ArrayList<>();
        try {
            Files.walkFileTree(top, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                    // Skip directories that cannot be Java packages, such as .git and pagetwin's temp directories.
                    boolean mayHoldClasses = directory.equals(top)
                            || PACKAGE_NAME.matcher(Directories.name(directory)).matches();
                    return mayHoldClasses ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (CLASS_OR_JAR.matcher(Directories.name(file)).matches()) {
                        files.add(file);
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException vanishedOrUnreadable) {
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return files;
    }

    private static List<Path> sourcesIn(Path directory) {
        String[] names = directory.toFile().list();
        return names == null
                ? List.of()
                : Stream.of(names)
                        .map(directory::resolve)
                        .filter(DesignSource::isSourceOfClass)
                        .toList();
    }
}
