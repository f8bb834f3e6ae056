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
 * Tells whether the files of a design have changed since a round of the watch began. A design has few files, so they
 * are polled. Events would be lost when a directory above them is moved, or a link is turned elsewhere. Not
 * thread-safe.
 */
final class DesignSaves {
    /** The time between two looks. Files count as saved once they stay the same for so long. */
    static final Duration INTERVAL = Duration.ofMillis(150);

    private static final Pattern CODE = Pattern.compile(".*\\.(class|jar|JAR)");
    private static final Pattern PACKAGE = Pattern.compile("\\p{javaJavaIdentifierPart}+");

    /** The paths that the user has given: a Java file, jars, and directories of classes. */
    private final List<Path> given;

    /** The directories in which the compiler has looked for sources in this round. */
    private final Set<Path> sourceDirectories = new LinkedHashSet<>();

    /** The stamp that each file had before this round read it. */
    private final Map<Path, String> checked = new HashMap<>();

    /** The files whose change has been seen in this round. One may be as before by now, if it came and went. */
    private final Set<Path> changed = new TreeSet<>();

    DesignSaves(List<Path> given) {
        this.given = given;
    }

    /** Takes the files as they are now for unchanged. */
    void beginRound() {
        sourceDirectories.clear();
        changed.clear();
        checked.clear();
        checked.putAll(stampAll());
    }

    /** Also follows the Java files of a directory. Call it before they are read, so that no save is missed. */
    void followSources(Path directory) {
        if (sourceDirectories.add(directory)) {
            stamp(sourcesIn(directory)).forEach(checked::putIfAbsent);
        }
    }

    /** Whether a file was changed, added or deleted in this round. Once true, it stays so until the next. */
    boolean hasChanged() {
        look();
        return !changed.isEmpty();
    }

    /** Waits until files have changed and are at rest, and returns their names. Returns none after a stop. */
    List<String> await(Stop stop) {
        Map<Path, String> latest = look();
        while (!stop.requested()) {
            LockSupport.parkNanos(INTERVAL.toNanos());
            Map<Path, String> earlier = latest;
            latest = look();
            if (latest.equals(earlier) && !changed.isEmpty()) {
                return changed.stream().map(Directories::name).distinct().toList();
            }
        }
        return List.of();
    }

    /** Notes the files that have changed, and returns the present stamps. */
    private Map<Path, String> look() {
        Map<Path, String> now = stampAll();
        Stream.concat(now.keySet().stream(), checked.keySet().stream())
                .filter(file -> !Objects.equals(now.get(file), checked.get(file)))
                .forEach(changed::add);
        return now;
    }

    private Map<Path, String> stampAll() {
        List<Path> files = new ArrayList<>();
        given.forEach(path -> files.addAll(Files.isDirectory(path) ? codeBelow(path) : List.of(path)));
        sourceDirectories.forEach(directory -> files.addAll(sourcesIn(directory)));
        return stamp(files);
    }

    /** Every save changes a file's stamp. A missing file has none. */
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

    /** The class files and jars below a directory, which may also get the files that a check writes. */
    private static List<Path> codeBelow(Path top) {
        List<Path> files = new ArrayList<>();
        try {
            Files.walkFileTree(top, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                    // A name such as .git, or that of pagetwin's own temporary classes, is not that of a package.
                    boolean mayHoldClasses = directory.equals(top)
                            || PACKAGE.matcher(Directories.name(directory)).matches();
                    return mayHoldClasses ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (CODE.matcher(Directories.name(file)).matches()) {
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

    /** None if the directory is missing. */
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
