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
 * Detects that the user has saved a file of their design, which is the Java implementation under test.
 * {@link DesignWatch} then checks the design again. One such check is called a <em>round</em>.
 *
 * <p>At the start of a round, this class records a <em>stamp</em> of each file: its inode number, size and change time.
 * Later it polls the files and compares the stamps. Polling is cheap, as a design has few files. File system events are
 * not used, because they would be lost when a parent directory is moved or a symbolic link is retargeted.
 *
 * <p>Not thread-safe.
 */
final class DesignSaves {
    /** The time between two polls. A save counts as complete once the files stay the same for this long. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(150);

    private static final Pattern CLASS_OR_JAR = Pattern.compile(".*\\.(class|jar|JAR)");
    private static final Pattern PACKAGE_NAME = Pattern.compile("\\p{javaJavaIdentifierPart}+");

    /** The paths that the user has given: a Java file, jars, and directories of classes. */
    private final List<Path> watchedPaths;

    /** The directories in which the compiler has looked for sources in this round. */
    private final Set<Path> sourceDirectories = new LinkedHashSet<>();

    /** The stamp that each file had before this round read it. */
    private final Map<Path, String> initialStamps = new HashMap<>();

    /** The files that were seen to change in this round. A file stays here even if it returns to its initial state. */
    private final Set<Path> changed = new TreeSet<>();

    DesignSaves(List<Path> watchedPaths) {
        this.watchedPaths = watchedPaths;
    }

    /** Starts a round: later changes are measured against the files as they are now. */
    void beginRound() {
        sourceDirectories.clear();
        changed.clear();
        initialStamps.clear();
        initialStamps.putAll(stampAll());
    }

    /**
     * Adds the Java files of a directory to the watch. Call this before they are compiled, so that no save is missed.
     */
    void watchSourceDirectory(Path directory) {
        if (sourceDirectories.add(directory)) {
            stamp(sourcesIn(directory)).forEach(initialStamps::putIfAbsent);
        }
    }

    /** Whether a file was changed, added or deleted in this round. Once true, it stays true until the next round. */
    boolean hasChanged() {
        poll();
        return !changed.isEmpty();
    }

    /**
     * Waits until a save is complete, and returns the names of the changed files. Returns an empty list if the command
     * is stopped first, as by Ctrl-C.
     */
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

    /** Adds to {@link #changed} each file whose stamp differs from its initial stamp. Returns the current stamps. */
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

    /** Returns the stamp of each file that exists. */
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

    /** The class files and jars below a directory. Other files may be pagetwin's own reports, so they are ignored. */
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

    /** The Java sources in a directory; empty if the directory is missing. */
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
