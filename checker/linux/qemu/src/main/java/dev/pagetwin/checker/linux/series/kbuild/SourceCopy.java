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
     * If make has never run on the set, all files get {@link #LONG_AGO}.
     *
     * @param filesWithoutPch the C files to compile without the precompiled header. A file that has joined or left
     *     this group since the last make also counts as changed
     * @return the paths that were changed, added or deleted since that last make
     * @throws BadInput if a path leaves the tree, or names both a file and a directory
     */
    Set<String> sync(Snapshot snapshot, Set<String> filesWithoutPch) throws IOException {
        ObjectSet set = workspace.activeSet();
        SourceManifest atLastMake = SourceManifest.read(set.file(State.MANIFEST));
        // This writes a file in the set. That file's modification time serves as the current time below.
        set.markBuildIncomplete();
        boolean isNewSet = atLastMake.isEmpty();
        long timeOfChangedFiles = isNewSet ? LONG_AGO : timeOfMarking(set);
        SourceManifest wanted = atLastMake.updatedTo(snapshot.digestByPath(), filesWithoutPch, timeOfChangedFiles);
        wanted.write(set.file(State.MANIFEST));
        rewriteOutdatedFiles(snapshot, wanted);
        // The copy now matches the set's manifest, so store the same text as the copy's manifest.
        StateFiles.write(manifestOfCopy(), set.get(State.MANIFEST));
        return new TreeSet<>(wanted.pathsDifferingFrom(atLastMake));
    }

    /**
     * Returns when {@link ObjectSet#markBuildIncomplete} emptied the set's record of its last build, in microseconds.
     * Just after that call, this is the current time by the file system's clock, which also dates the object files. The
     * JVM's clock would not do: it runs slightly ahead.
     */
    private static long timeOfMarking(ObjectSet set) throws IOException {
        return Files.getLastModifiedTime(set.file(State.BUILT)).to(TimeUnit.MICROSECONDS);
    }

    private Path manifestOfCopy() {
        return workspace.directory().resolve("manifest");
    }

    /** Returns the paths that a snapshot adds, deletes or gives other contents since make last ran on a set. */
    static Set<String> differences(ObjectSet set, Snapshot snapshot) throws IOException {
        return SourceManifest.read(set.file(State.MANIFEST)).pathsWithOtherContents(snapshot.digestByPath());
    }

    /** Writes and deletes files until the copy matches a snapshot, whose manifest is {@code wanted}. */
    private void rewriteOutdatedFiles(Snapshot snapshot, SourceManifest wanted) throws IOException {
        TreeSet<String> outdated = new TreeSet<>();
        for (String path : wanted.pathsDifferingFrom(SourceManifest.read(manifestOfCopy()))) {
            if (wanted.contains(path)) {
                requireNoClash(path, snapshot.digestByPath());
            }
            outdated.add(path);
        }
        // If this run is interrupted, the next run must rewrite these files.
        SourceManifest.markUnknown(manifestOfCopy(), outdated);
        Files.createDirectories(workspace.source());
        deleteFiles(outdated, wanted);
        copyFiles(outdated, snapshot, wanted);
    }

    /** Deletes outdated paths from the copy. {@link #copyFiles} then writes those that are still wanted. */
    private void deleteFiles(TreeSet<String> paths, SourceManifest wanted) throws IOException {
        // In descending order, a/b is deleted before a.
        for (String path : paths.descendingSet()) {
            // Skip a wanted file that does not exist yet. Delete an unwanted path even if exists() is false, because
            // it may be a dangling link.
            boolean isNewFile = !workspace.source().resolve(path).toFile().exists() && wanted.contains(path);
            if (!isNewFile) {
                Directories.delete(resolveInside(path));
            }
        }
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
                // resolveInside() checks only the file's directory, so once is enough for all files in it.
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
