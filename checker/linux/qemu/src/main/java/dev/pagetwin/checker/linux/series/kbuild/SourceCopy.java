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
 * Keeps a workspace's copy of the kernel sources equal to the version that is being built. The files are real copies,
 * as hard links would let the user's edits into a running build.
 *
 * <p>make decides by modification times, and several {@link ObjectSet}s share this one copy. So each set has a
 * <em>manifest</em> of the sources as its make last saw them, and an unchanged file gets its old time back when the set
 * becomes active again. The copy itself has a further manifest, which describes the files that are on disk now.
 *
 * <p>A manifest maps each path to a <em>stamp</em>: the file's digest, a mark, a space, and the file's modification
 * time in microseconds. The mark is a plus if the file is compiled without the precompiled header, and otherwise a
 * space. Examples are {@code "DIGEST+ 1700000000000000"} and {@code "DIGEST  1700000000000000"}.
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
     * Makes the copy equal to a version. A file that has changed since the active set's last make gets the current
     * time, so that make rebuilds it. Any other file gets back the modification time that it had in that make.
     *
     * @param filesWithoutPch the C files that get no precompiled header; a file counts as edited if it was added to or
     * removed from this set since the last make
     * @return the paths that differ from what the active set last saw
     * @throws BadInput if a path leaves the tree, or names both a file and a directory
     */
    Set<String> sync(Snapshot snapshot, Set<String> filesWithoutPch) throws IOException {
        ObjectSet set = workspace.activeSet();
        Map<String, String> oldStamps = StateFiles.readMap(set.file(State.MANIFEST));
        // This writes the file BUILT, whose time then serves as the present time. The JVM's clock would not do, because
        // the file system's clock lags behind it.
        set.markBuildIncomplete();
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
        // The paths that are left over were deleted.
        edited.addAll(oldStamps.keySet());
        StateFiles.writeMap(set.file(State.MANIFEST), stamps);
        updateCopy(snapshot, stamps);
        return edited;
    }

    /** Returns the paths in which a version differs from what a set last saw. */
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
        // Mark these files as unknown first, so that the next run does not trust them after an interruption. Appending
        // is enough, since the last entry for a path counts.
        String unknown = outdated.stream().map(path -> path + "\0unknown\0").collect(Collectors.joining());
        StateFiles.write(manifestOfCopy(), StateFiles.read(manifestOfCopy()) + unknown);
        Files.createDirectories(workspace.source());
        // In descending order, the files in a directory come before the directory's own path.
        for (String path : outdated.descendingSet()) {
            if (workspace.source().resolve(path).toFile().exists() || !stamps.containsKey(path)) {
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
            if (!file.getValue().equals(onDisk.remove(file.getKey()))) {
                requireNoClash(file.getKey(), snapshot.digestByPath());
                outdated.add(file.getKey());
            }
        }
        // The files that are left over are not in this version.
        outdated.addAll(onDisk.keySet());
        return outdated;
    }

    /**
     * Writes the given files, each with the modification time from its stamp. A path that the version lacks is skipped.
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
            if (createdDirectories.add(Directories.parent(file))) {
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

    /** Refuses a path that is also a directory of the version, or that lies below one of its files or links. */
    private static void requireNoClash(String path, SortedMap<String, String> files) {
        // First look for files below the path, and then for a file at each directory above it.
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
