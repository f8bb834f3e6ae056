package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.SourceCopy;
import dev.pagetwin.checker.linux.series.kbuild.SourceFilter;
import dev.pagetwin.checker.linux.series.kbuild.VersionFiles;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Copies parts of a kernel tree. In the tree under test, the files of {@code version} take the place of those on disk.
 */
record TreeCopier(@Nullable Path treeUnderTest, Overlay version) {
    /** Copies {@code paths}, which are separated by spaces, to {@code work/src}. */
    void copyFromTree(Path tree, String paths, Path work) throws IOException {
        for (String path : listSources(tree, paths)) {
            Overlay.Entry entry = read(tree, path);
            Path file = work.resolve("src").resolve(path);
            if (entry.kind() != Overlay.Kind.DELETED) {
                Directories.parent(file).toFile().mkdirs();
                SourceCopy.write(file, entry);
            }
        }
    }

    /**
     * Sorted in reverse, so that {@code a/b} comes before {@code a}. A patch may make {@code a} a symbolic link out of
     * the work directory, and {@link #copyFromTree} must not write {@code a/b} through it.
     */
    Set<String> listSources(Path tree, String paths) throws IOException {
        Set<String> found = new TreeSet<>(Comparator.<String>reverseOrder());
        for (String root : paths.split(" ")) {
            Path start = tree.resolve(root);
            List<Path> onDisk = Files.isRegularFile(start) ? List.of(start) : Directories.filesBelow(start);
            onDisk.forEach(file -> found.add(tree.relativize(file).toString()));
            // The version may have files that are not on disk.
            for (String path : changesTo(tree).files().keySet()) {
                if (Path.of(path).startsWith(root)) {
                    found.add(path);
                }
            }
        }
        Set<String> sources = new LinkedHashSet<>(found);
        sources.removeIf(path -> SourceFilter.isGenerated(path, found::contains));
        return sources;
    }

    Overlay.Entry read(Path tree, String path) throws IOException {
        return VersionFiles.read(tree.toAbsolutePath().normalize(), changesTo(tree), path);
    }

    /** A selftest may come from another tree, which gets no changes. */
    private Overlay changesTo(Path tree) throws IOException {
        return treeUnderTest != null && Files.isSameFile(treeUnderTest, tree) ? version : Overlay.NONE;
    }
}
