package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Updates the {@link Workspace}'s copy of the sources. With hard links, the user's edits would reach a running build.
 * The {@link ObjectSet}s share the copy, so a switch between them must not make unchanged sources look new to make. A
 * {@link SourceManifest} for each set, and one for the copy, keeps the digests and times.
 */
public record SourceCopy(Workspace workspace, BuildProgress progress) {
    /**
     * The modification time of the sources in a new set, in microseconds; a day in 2001. All sets use the same time, so
     * that a switch between them rewrites few files.
     */
    private static final long LONG_AGO = 1_000_000_000_000_000L;

    /**
     * Makes the copy equal to a snapshot, and returns the paths that have changed since make last ran on the active
     * set. They get the current time, and the others their time of then. Joining or leaving {@code filesWithoutPch}
     * counts as a change.
     *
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
        StateFiles.write(manifestOfCopy(), set.get(State.MANIFEST));
        return new TreeSet<>(wanted.pathsDifferingFrom(atLastMake));
    }

    /**
     * The current time in microseconds, by the file system's clock, which dates the objects. The JVM's runs slightly
     * ahead.
     */
    private static long timeOfMarking(ObjectSet set) throws IOException {
        return Files.getLastModifiedTime(set.file(State.BUILT)).to(TimeUnit.MICROSECONDS);
    }

    private Path manifestOfCopy() {
        return workspace.directory().resolve("manifest");
    }

    static Set<String> differences(ObjectSet set, Snapshot snapshot) throws IOException {
        return SourceManifest.read(set.file(State.MANIFEST)).pathsWithOtherContents(snapshot.digestByPath());
    }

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

    private void deleteFiles(TreeSet<String> paths, SourceManifest wanted) throws IOException {
        // In descending order, a/b is deleted before a.
        for (String path : paths.descendingSet()) {
            // Delete an unwanted path even if exists() is false, because it may be a dangling link.
            boolean isNewFile = !workspace.source().resolve(path).toFile().exists() && wanted.contains(path);
            if (!isNewFile) {
                Directories.delete(resolveInside(path));
            }
        }
    }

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

    /** @throws IOException if the file cannot be written */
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

    /**
     * The source files of a build. An entry such as {@code "DIGEST+ 1700000000000000"} has the digest, a plus if the
     * file is compiled without the precompiled header (else a space), a space, and the modification time in
     * microseconds.
     */
    private static final class SourceManifest {
        private static final String WITHOUT_PCH_MARK = "+";
        private static final String WITH_PCH_MARK = " ";

        private final Map<String, String> entryByPath;

        private SourceManifest(Map<String, String> entryByPath) {
            this.entryByPath = entryByPath;
        }

        /**
         * A missing file gives an empty manifest.
         *
         * @throws IOException if the file cannot be accessed
         */
        static SourceManifest read(Path file) throws IOException {
            return new SourceManifest(StateFiles.readMap(file));
        }

        /** @throws IOException if the file cannot be accessed */
        void write(Path file) throws IOException {
            StateFiles.writeMap(file, entryByPath);
        }

        /**
         * Edits a stored manifest, so that its entries for these paths differ from those of any real source file.
         *
         * @throws IOException if the file cannot be accessed
         */
        static void markUnknown(Path file, Set<String> paths) throws IOException {
            // The file is a list of PATH\0ENTRY\0, in which the last entry for a path counts.
            String unknown = paths.stream().map(path -> path + "\0unknown\0").collect(Collectors.joining());
            StateFiles.write(file, StateFiles.read(file) + unknown);
        }

        boolean isEmpty() {
            return entryByPath.isEmpty();
        }

        boolean contains(String path) {
            return entryByPath.containsKey(path);
        }

        Optional<FileTime> timeOf(String path) {
            String entry = entryByPath.get(path);
            if (entry == null) {
                return Optional.empty();
            }
            long microseconds = Long.parseLong(entry.substring(entry.lastIndexOf(' ') + 1));
            return Optional.of(FileTime.from(microseconds, TimeUnit.MICROSECONDS));
        }

        /**
         * A file keeps its time if its digest and way of compiling are the same. The others get {@code now}, in
         * microseconds.
         */
        SourceManifest updatedTo(Map<String, String> digestByPath, Set<String> filesWithoutPch, long now) {
            Map<String, String> updated = new HashMap<>(2 * entryByPath.size());
            digestByPath.forEach((path, digest) -> {
                String digestAndMark = digest + (filesWithoutPch.contains(path) ? WITHOUT_PCH_MARK : WITH_PCH_MARK);
                String old = entryByPath.get(path);
                updated.put(path, old != null && old.startsWith(digestAndMark) ? old : digestAndMark + " " + now);
            });
            return new SourceManifest(updated);
        }

        Set<String> pathsDifferingFrom(SourceManifest other) {
            Set<String> paths = new LinkedHashSet<>();
            entryByPath.forEach((path, entry) -> {
                if (!entry.equals(other.entryByPath.get(path))) {
                    paths.add(path);
                }
            });
            other.entryByPath.keySet().stream().filter(path -> !contains(path)).forEach(paths::add);
            return paths;
        }

        Set<String> pathsWithOtherContents(Map<String, String> digestByPath) {
            Set<String> paths = new HashSet<>();
            digestByPath.forEach((path, digest) -> {
                String entry = entryByPath.get(path);
                if (entry == null || !entry.startsWith(digest)) {
                    paths.add(path);
                }
            });
            entryByPath.keySet().stream()
                    .filter(path -> !digestByPath.containsKey(path))
                    .forEach(paths::add);
            return paths;
        }
    }
}
