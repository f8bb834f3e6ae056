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
 * The source files of a build. An entry such as {@code "DIGEST+ 1700000000000000"} has the digest, a plus if the file
 * is compiled without the precompiled header (else a space), a space, and the modification time in microseconds.
 */
public final class SourceManifest {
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
    public static SourceManifest read(Path file) throws IOException {
        return new SourceManifest(StateFiles.readMap(file));
    }

    /** @throws IOException if the file cannot be accessed */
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

    public boolean isEmpty() {
        return entryByPath.isEmpty();
    }

    public boolean contains(String path) {
        return entryByPath.containsKey(path);
    }

    public Optional<FileTime> timeOf(String path) {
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
    public SourceManifest updatedTo(Map<String, String> digestByPath, Set<String> filesWithoutPch, long now) {
        Map<String, String> updated = new HashMap<>(2 * entryByPath.size());
        digestByPath.forEach((path, digest) -> {
            String digestAndMark = digest + (filesWithoutPch.contains(path) ? WITHOUT_PCH_MARK : WITH_PCH_MARK);
            String old = entryByPath.get(path);
            updated.put(path, old != null && old.startsWith(digestAndMark) ? old : digestAndMark + " " + now);
        });
        return new SourceManifest(updated);
    }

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
