package dev.pagetwin.checker.linux.series.kbuild.files;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A list of a kernel's source files, by which a build tells what has changed since an earlier build. Each path has an
 * entry such as {@code "DIGEST+ 1700000000000000"}, which consists of:
 *
 * <ol>
 *   <li>the digest of the file;
 *   <li>a plus if the file is compiled without the precompiled header (PCH), and otherwise a space;
 *   <li>a space, and the file's modification time in microseconds.
 * </ol>
 */
public final class SourceManifest {
    private static final String WITHOUT_PCH_MARK = "+";
    private static final String WITH_PCH_MARK = " ";

    private final Map<String, String> entryByPath;

    private SourceManifest(Map<String, String> entryByPath) {
        this.entryByPath = entryByPath;
    }

    /**
     * Reads a manifest. A missing file gives an empty manifest.
     *
     * @throws IOException if the file cannot be accessed
     */
    public static SourceManifest read(Path file) throws IOException {
        return new SourceManifest(StateFiles.readMap(file));
    }

    /**
     * Replaces a file by this manifest.
     *
     * @throws IOException if the file cannot be accessed
     */
    public void write(Path file) throws IOException {
        StateFiles.writeMap(file, entryByPath);
    }

    /**
     * Edits a stored manifest, so that its entries for these paths differ from those of any real source file.
     *
     * @throws IOException if the file cannot be accessed
     */
    public static void markUnknown(Path file, Set<String> paths) throws IOException {
        // The file is a list of PATH\0ENTRY\0, in which the last entry for a path counts.
        String unknown = paths.stream().map(path -> path + "\0unknown\0").collect(Collectors.joining());
        StateFiles.write(file, StateFiles.read(file) + unknown);
    }

    /** Whether no source file is listed. */
    public boolean isEmpty() {
        return entryByPath.isEmpty();
    }

    /** Whether a source file is listed. */
    public boolean contains(String path) {
        return entryByPath.containsKey(path);
    }

    /** Returns a source file's modification time, or empty if the file is not listed. */
    public Optional<FileTime> timeOf(String path) {
        String entry = entryByPath.get(path);
        if (entry == null) {
            return Optional.empty();
        }
        long microseconds = Long.parseLong(entry.substring(entry.lastIndexOf(' ') + 1));
        return Optional.of(FileTime.from(microseconds, TimeUnit.MICROSECONDS));
    }

    /**
     * Returns the manifest of another version of the sources. A file keeps its modification time if it has the same
     * digest as in this manifest, and is compiled in the same way.
     *
     * @param digestByPath the source files of that version
     * @param now the modification time for all other files, in microseconds
     */
    public SourceManifest updatedTo(Map<String, String> digestByPath, Set<String> filesWithoutPch, long now) {
        Map<String, String> updated = new HashMap<>(2 * entryByPath.size());
        digestByPath.forEach((path, digest) -> {
            String digestAndMark = digest + (filesWithoutPch.contains(path) ? WITHOUT_PCH_MARK : WITH_PCH_MARK);
            String old = entryByPath.get(path);
            updated.put(path, old != null && old.startsWith(digestAndMark) ? old : digestAndMark + " " + now);
        });
        return new SourceManifest(updated);
    }

    /** Returns the paths that only one of two manifests has, or whose entries differ in any way. */
    public Set<String> pathsDifferingFrom(SourceManifest other) {
        Set<String> paths = new LinkedHashSet<>();
        entryByPath.forEach((path, entry) -> {
            if (!entry.equals(other.entryByPath.get(path))) {
                paths.add(path);
            }
        });
        other.entryByPath.keySet().stream().filter(path -> !contains(path)).forEach(paths::add);
        return paths;
    }

    /** Returns the paths that another version of the sources adds, deletes, or has with another digest. */
    public Set<String> pathsWithOtherContents(Map<String, String> digestByPath) {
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
