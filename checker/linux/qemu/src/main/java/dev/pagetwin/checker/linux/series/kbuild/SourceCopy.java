package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.files.SourceManifest;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Updates the private copy of the kernel sources in a build directory (a {@link Workspace}) to the version that is
 * about to be built. The files are real copies. With hard links, the user's edits would reach a running build.
 *
 * <p>A workspace has only one copy of the sources, but several {@link ObjectSet}s, each with the object files of one
 * build. make works on one set at a time, the <em>active</em> set. make compiles a source again if it is newer than its
 * object file, so a switch between sets must not make unchanged sources look new. To restore their modification times,
 * this class keeps lists of the source files with their digests and times, called {@link SourceManifest}s:
 *
 * <ul>
 *   <li>Each set has a manifest of the sources as they were when make last ran on that set.
 *   <li>The copy has a manifest of the files that are on disk now.
 * </ul>
 */
public record SourceCopy(Workspace workspace, BuildProgress progress) {
    /**
     * The modification time of the sources in a new set, in microseconds; a day in 2001. All sets use the same time, so
     * that a switch between them rewrites few files.
     */
    private static final long LONG_AGO = 1_000_000_000_000_000L;

    /**
     * Makes the copy equal to a snapshot of the sources. A file that has changed since make last ran on the active set
     * gets the current time, so that make rebuilds it. Any other file gets back the modification time that it had then.
     *
     * @param filesWithoutPch the C files to compile without the precompiled header. A file also counts as changed if it
     *     had the precompiled header in the last make and now does not, or the other way round
     * @return the paths that were changed, added or deleted since that last make
     * @throws BadInput if a path leaves the tree, or names both a file and a directory
     */
    Set<String> sync(Snapshot snapshot, Set<String> filesWithoutPch) throws IOException {
        ObjectSet set = workspace.activeSet();
        SourceManifest atLastMake = SourceManifest.read(set.file(State.MANIFEST));
        set.markBuildIncomplete();
        // That call has just written the set's file BUILT, so the file's modification time is the current time. The
        // JVM's clock is not used, because it runs slightly ahead of the clock that gives the object files their times.
        boolean isNewSet = atLastMake.isEmpty();
        long now = isNewSet
                ? LONG_AGO
                : Files.getLastModifiedTime(set.file(State.BUILT)).to(TimeUnit.MICROSECONDS);
        SourceManifest wanted = atLastMake.updatedTo(snapshot.digestByPath(), filesWithoutPch, now);
        wanted.write(set.file(State.MANIFEST));
        updateCopy(snapshot, wanted);
        return new TreeSet<>(wanted.pathsDifferingFrom(atLastMake));
    }

    /** Returns the paths that were changed, added or deleted in a snapshot since make last ran on a set. */
    static Set<String> differences(ObjectSet set, Snapshot snapshot) throws IOException {
        return SourceManifest.read(set.file(State.MANIFEST)).pathsWithOtherContents(snapshot.digestByPath());
    }

    /** Writes and deletes files until the copy matches a snapshot, whose manifest is {@code wanted}. */
    private void updateCopy(Snapshot snapshot, SourceManifest wanted) throws IOException {
        Path manifestOfCopy = workspace.directory().resolve("manifest");
        TreeSet<String> outdated = new TreeSet<>();
        for (String path : wanted.pathsDifferingFrom(SourceManifest.read(manifestOfCopy))) {
            if (wanted.contains(path)) {
                requireNoClash(path, snapshot.digestByPath());
            }
            outdated.add(path);
        }
        // If this run is interrupted, the next run must rewrite these files.
        SourceManifest.markUnknown(manifestOfCopy, outdated);
        Files.createDirectories(workspace.source());
        // Delete the outdated files. In descending order, a/b is deleted before a.
        for (String path : outdated.descendingSet()) {
            boolean isDroppedFromSources = !wanted.contains(path);
            if (workspace.source().resolve(path).toFile().exists() || isDroppedFromSources) {
                Directories.delete(resolveInside(path));
            }
        }
        copyFiles(outdated, snapshot, wanted);
        // sync() has stored the wanted manifest in the active set.
        StateFiles.write(manifestOfCopy, workspace.activeSet().get(State.MANIFEST));
    }

    /** Writes those of the paths that {@code wanted} lists, each with the modification time that it has there. */
    private void copyFiles(Set<String> paths, Snapshot snapshot, SourceManifest wanted) throws IOException {
        Set<Path> createdDirectories = new HashSet<>();
        for (String path : paths) {
            progress.checkStop();
            Optional<FileTime> time = wanted.timeOf(path);
            if (time.isEmpty()) {
                continue;
            }
            Path file = workspace.source().resolve(path).normalize();
            boolean isFirstInDirectory = createdDirectories.add(Directories.parent(file));
            if (isFirstInDirectory) {
                Files.createDirectories(Directories.parent(resolveInside(path)));
            }
            write(file, snapshot.read(path));
            if (!Files.isSymbolicLink(file)) {
                Files.setLastModifiedTime(file, time.get());
            }
        }
    }

    /** Refuses a path such as {@code a/b} if {@code files} also has a file {@code a/b/c}, or a file {@code a}. */
    private static void requireNoClash(String path, SortedMap<String, String> files) {
        // The sub-map has the files whose paths start with path + "/". The loop then checks the path's ancestors.
        boolean clashes =
                !files.subMap(path + "/", path + "/" + Character.MAX_VALUE).isEmpty();
        for (int slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
            clashes |= files.containsKey(path.substring(0, slash));
        }
        if (clashes) {
            throw new BadInput(path + ": names both a file and a directory");
        }
    }

    /** Resolves a path in the copy, and refuses it if it leads outside, even through a symbolic link. */
    private Path resolveInside(String path) throws IOException {
        Path file = workspace.source().resolve(path).normalize();
        if (!Directories.parent(file).toFile().getCanonicalFile().toPath().startsWith(workspace.source())) {
            throw new BadInput(path + ": this path leaves the tree");
        }
        return file;
    }

    /**
     * Writes a source file or symbolic link into an existing directory.
     *
     * @throws IOException if the file cannot be written
     */
    public static void write(Path file, Overlay.Entry entry) throws IOException {
        // A dangling link may still be here.
        Files.deleteIfExists(file);
        if (entry.kind() == Overlay.Kind.SYMLINK) {
            Files.createSymbolicLink(file, Path.of(entry.text()));
            return;
        }
        Files.write(file, entry.text().getBytes(ISO_8859_1));
        if (entry.kind() == Overlay.Kind.EXECUTABLE) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }
}
