package dev.pagetwin.checker.cli.watch;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.DesignSource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Tells whether the files of a design have changed since a round of the watch began. An event only prompts a look at the
 * files, so it does not matter how an editor or a compiler writes them. Not thread-safe.
 */
public final class DesignSaves implements AutoCloseable {
    private final DirectoryEvents events = new DirectoryEvents();
    private final List<Path> classpath;

    /** The directories in which the compiler has looked for sources in this round. */
    private final Set<Path> sourceDirectories = new LinkedHashSet<>();

    /** The stamp that each file had before this round read it. */
    private Map<Path, String> checked = Map.of();

    /** The files whose change has been seen in this round. One may be as before by now, such as a file that came and went. */
    private final Set<Path> changed = new TreeSet<>();

    /** @param classpath the jars and directories of the class path, which need not exist */
    public DesignSaves(List<Path> classpath) {
        this.classpath = classpath;
    }

    /** Takes the files as they are now for unchanged. */
    public void beginRound() {
        sourceDirectories.clear();
        changed.clear();
        checked = stampAll();
    }

    /** Also follows the Java files of a directory. Call it before they are read, so that no save is missed. */
    public void followSources(Path directory) {
        if (sourceDirectories.add(directory)) {
            checked.putAll(stamp(sourcesIn(directory)));
        }
    }

    /** Whether a file was changed, added or deleted in this round. Once true, it stays so until the next. */
    public boolean hasChanged() {
        look();
        return !changed.isEmpty();
    }

    /** Like {@link #hasChanged}, but costs nothing while no event has come, and may lag a moment behind a save. */
    public boolean poll() {
        return !events.take().isEmpty() && hasChanged();
    }

    /** Waits until files have changed and are at rest, and returns them. Returns none after a stop. */
    public List<Path> await(Stop stop) {
        Map<Path, String> latest = look();
        while (!stop.requested()) {
            LockSupport.parkNanos(DirectoryEvents.QUIET.toNanos());
            Map<Path, String> earlier = latest;
            if (!events.take().isEmpty()) {
                latest = look();
            }
            if (latest.equals(earlier) && !changed.isEmpty()) {
                return List.copyOf(changed);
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
        classpath.forEach(entry -> files.addAll(codeIn(entry)));
        sourceDirectories.forEach(directory -> files.addAll(sourcesIn(directory)));
        return stamp(files);
    }

    private Map<Path, String> stamp(List<Path> files) {
        Map<Path, String> stamps = new HashMap<>();
        files.forEach(file -> stamps.put(file, events.stamp(file)));
        stamps.values().removeIf(String::isEmpty);
        return stamps;
    }

    /** A jar itself, or the class files and jars below a directory. That may also get the files which a check writes. */
    private List<Path> codeIn(Path entry) {
        if (!Files.isDirectory(entry)) {
            return List.of(entry);
        }
        return events.addBelow(entry).stream()
                .filter(file -> file.toString().matches("(?i).*\\.(class|jar)"))
                .toList();
    }

    /** Leaves out an editor's lock files and backups, whose names are not those of a class. */
    private List<Path> sourcesIn(Path directory) {
        events.add(directory);
        return DirectoryEvents.entries(directory).stream()
                .filter(DesignSource::isSourceOfClass)
                .toList();
    }

    @Override
    public void close() {
        events.close();
    }
}
