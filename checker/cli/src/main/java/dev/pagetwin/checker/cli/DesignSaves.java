package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.host.Directories;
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
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects saves of a design by polling a stamp of each file: inode number, size and change time. File system events
 * would be lost when a parent directory moves or a symbolic link is retargeted. Not thread-safe.
 */
final class DesignSaves {
    /** A save counts as complete once the files stay the same for this long. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(150);

    private static final Pattern CLASS_OR_JAR = Pattern.compile(".*\\.(class|jar|JAR)");
    private static final Pattern PACKAGE_NAME = Pattern.compile("\\p{javaJavaIdentifierPart}+");

    private final List<Path> watchedPaths;

    private final Set<Path> sourceDirectories = new LinkedHashSet<>();

    /** The stamp that each file had before this round read it. */
    private final Map<Path, String> initialStamps = new HashMap<>();

    /** A file stays here even if it returns to its initial state. */
    private final Set<Path> changed = new TreeSet<>();

    DesignSaves(List<Path> watchedPaths) {
        this.watchedPaths = watchedPaths;
    }

    void beginRound() {
        sourceDirectories.clear();
        changed.clear();
        initialStamps.clear();
        initialStamps.putAll(stampAll());
    }

    /** Call this before the files are compiled, so that no save is missed. */
    void watchSourceDirectory(Path directory) {
        if (sourceDirectories.add(directory)) {
            stamp(sourcesIn(directory)).forEach(initialStamps::putIfAbsent);
        }
    }

    /** Once true, it stays true until the next round. */
    boolean hasChanged() {
        poll();
        return !changed.isEmpty();
    }

    /** Returns the changed files once a save is complete, or none if the command is stopped first. */
    List<String> awaitSave(Stop stop) {
        Map<Path, String> latest = poll();
        while (!stop.shouldStop()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            Map<Path, String> earlier = latest;
            latest = poll();
            boolean isStable = latest.equals(earlier);
            if (isStable && !changed.isEmpty()) {
                return changed.stream().map(Directories::name).distinct().toList();
            }
        }
        return List.of();
    }

    private Map<Path, String> poll() {
        Map<Path, String> now = stampAll();
        Stream.concat(now.keySet().stream(), initialStamps.keySet().stream())
                .filter(file -> !Objects.equals(now.get(file), initialStamps.get(file)))
                .forEach(changed::add);
        return now;
    }

    private Map<Path, String> stampAll() {
        List<Path> files = new ArrayList<>();
        for (Path path : watchedPaths) {
            files.addAll(Files.isDirectory(path) ? classesAndJarsBelow(path) : List.of(path));
        }
        sourceDirectories.forEach(directory -> files.addAll(sourcesIn(directory)));
        return stamp(files);
    }

    private static Map<Path, String> stamp(List<Path> files) {
        Map<Path, String> stamps = new HashMap<>();
        for (Path file : files) {
            try {
                stamps.put(
                        file, Files.readAttributes(file, "unix:ino,size,ctime").toString());
            } catch (IOException missing) {
                continue;
            }
        }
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
