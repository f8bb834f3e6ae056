package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Updates the private copy of the kernel sources in a build directory (a {@link Workspace}) to the version that is
 * about to be built. The files are real copies. With hard links, the user's edits would reach a running build.
 *
 * <p>A workspace has only one copy of the sources, but several {@link ObjectSet}s, each with the object files of one
 * build. make works on one set at a time, the <em>active</em> set. make compiles a source again if it is newer than its
 * object file, so a switch between sets must not make unchanged sources look new. To restore their modification times,
 * this class keeps two kinds of <em>manifest</em>:
 *
 * <ul>
 *   <li>Each set has a manifest of the sources as they were when make last ran on that set.
 *   <li>The copy has a manifest of the files that are on disk now.
 * </ul>
 *
 * <p>A manifest maps each path to a <em>stamp</em>: the file's digest, a mark, a space, and the file's modification
 * time in microseconds. The mark is a plus if the file is compiled without the precompiled header (PCH), and otherwise
 * a space. Examples are {@code "DIGEST+ 1700000000000000"} and {@code "DIGEST  1700000000000000"}.
 */
public record SourceCopy(Workspace workspace, BuildProgress progress) {
    /**
     * The modification time of the sources in a new set, in microseconds; a day in 2001. All sets use the same time, so
     * that a switch between them rewrites few files.
     */
    private static final long LONG_AGO = 1_000_000_000_000_000L;

    /** In a stamp, follows the digest of a file that is compiled without the precompiled header. */
    private static final String WITHOUT_PCH_MARK = "+";

    /** In a stamp, follows the digest of any other file. */
    private static final String WITH_PCH_MARK = " ";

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
        Map<String, String> oldStamps = StateFiles.readMap(set.file(State.MANIFEST));
        set.markBuildIncomplete();
        // That call has just written the set's file BUILT, so the file's modification time is the current time. The
        // JVM's clock is not used, because it runs slightly ahead of the clock that gives the object files their times.
        boolean isNewSet = oldStamps.isEmpty();
        long now = isNewSet
                ? LONG_AGO
                : Files.getLastModifiedTime(set.file(State.BUILT)).to(TimeUnit.MICROSECONDS);
        Map<String, String> stamps = new HashMap<>(2 * oldStamps.size());
        Set<String> edited = new TreeSet<>();
        snapshot.digestByPath().forEach((path, digest) -> {
            String stampPrefix = digest + (filesWithoutPch.contains(path) ? WITHOUT_PCH_MARK : WITH_PCH_MARK);
            String stamp = oldStamps.remove(path);
            if (stamp == null || !stamp.startsWith(stampPrefix)) {
                edited.add(path);
                stamp = stampPrefix + " " + now;
            }
            stamps.put(path, stamp);
        });
        // The loop has removed every path of the snapshot from oldStamps, so the remaining files were deleted.
        edited.addAll(oldStamps.keySet());
        StateFiles.writeMap(set.file(State.MANIFEST), stamps);
        updateCopy(snapshot, stamps);
        return edited;
    }

    /** Returns the paths that were changed, added or deleted in a snapshot since make last ran on a set. */
    static Set<String> differences(ObjectSet set, Snapshot snapshot) throws IOException {
        Map<String, String> stamps = StateFiles.readMap(set.file(State.MANIFEST));
        Set<String> paths = new HashSet<>();
        snapshot.digestByPath().forEach((path, digest) -> {
            String stamp = stamps.remove(path);
            if (stamp == null || !stamp.startsWith(digest)) {
                paths.add(path);
            }
        });
        paths.addAll(stamps.keySet());
        return paths;
    }

    /** Writes and deletes files until the copy matches these stamps. */
    private void updateCopy(Snapshot snapshot, Map<String, String> stamps) throws IOException {
        TreeSet<String> outdated = outdatedPaths(snapshot, stamps);
        // First give the outdated files the stamp "unknown", so that the next run rewrites them if this run is
        // interrupted. A manifest file is a list of PATH\0STAMP\0, in which the last entry for a path counts.
        String unknown = outdated.stream().map(path -> path + "\0unknown\0").collect(Collectors.joining());
        StateFiles.write(manifestOfCopy(), StateFiles.read(manifestOfCopy()) + unknown);
        Files.createDirectories(workspace.source());
        // Delete the outdated files. In descending order, a/b is deleted before a.
        for (String path : outdated.descendingSet()) {
            boolean isDroppedFromSources = !stamps.containsKey(path);
            if (workspace.source().resolve(path).toFile().exists() || isDroppedFromSources) {
                Directories.delete(resolveInside(path));
            }
        }
        copyFiles(outdated, snapshot, stamps);
        StateFiles.write(manifestOfCopy(), workspace.activeSet().get(State.MANIFEST));
    }

    /** The manifest of the files that are on disk now. */
    private Path manifestOfCopy() {
        return workspace.directory().resolve("manifest");
    }

    /** Returns the paths that must be written or deleted. */
    private TreeSet<String> outdatedPaths(Snapshot snapshot, Map<String, String> stamps) throws IOException {
        Map<String, String> onDisk = StateFiles.readMap(manifestOfCopy());
        TreeSet<String> outdated = new TreeSet<>();
        for (Map.Entry<String, String> file : stamps.entrySet()) {
            String stampOnDisk = onDisk.remove(file.getKey());
            if (!file.getValue().equals(stampOnDisk)) {
                requireNoClash(file.getKey(), snapshot.digestByPath());
                outdated.add(file.getKey());
            }
        }
        // The files that are left over are not in this version.
        outdated.addAll(onDisk.keySet());
        return outdated;
    }

    /**
     * Writes the given files, each with the modification time from its stamp. A path without a stamp is skipped.
     */
    private void copyFiles(Set<String> paths, Snapshot snapshot, Map<String, String> stamps) throws IOException {
        Set<Path> createdDirectories = new HashSet<>();
        for (String path : paths) {
            progress.checkStop();
            String stamp = stamps.get(path);
            if (stamp == null) {
                continue;
            }
            Path file = workspace.source().resolve(path).normalize();
            boolean isFirstInDirectory = createdDirectories.add(Directories.parent(file));
            if (isFirstInDirectory) {
                Files.createDirectories(Directories.parent(resolveInside(path)));
            }
            write(file, snapshot.read(path));
            if (!Files.isSymbolicLink(file)) {
                Files.setLastModifiedTime(file, timeOf(stamp));
            }
        }
    }

    private static FileTime timeOf(String stamp) {
        return FileTime.from(Long.parseLong(stamp.substring(stamp.lastIndexOf(' ') + 1)), TimeUnit.MICROSECONDS);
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
