package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.SourceCopy;
import dev.pagetwin.checker.linux.series.kbuild.files.SourceFilter;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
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
 * Copies parts of a kernel tree into a work directory, for {@link ProgramCompiler}. The files of {@code version} take
 * the place of those on disk.
 *
 * @param treeUnderTest the kernel tree under test, or null if there is none
 * @param version the files in which the kernel, with or without the patch series, differs from the tree under test
 */
record TreeCopier(@Nullable Path treeUnderTest, Overlay version) {
    /**
     * Copies parts of a tree to {@code work/src}.
     *
     * @param paths the files and directories to copy, relative to the tree and separated by spaces
     */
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
     * Lists the source files at or below {@code paths}, which are separated by spaces.
     *
     * <p>The result is sorted in reverse, so that {@code a/b} comes before {@code a}. The order matters if a patch
     * makes {@code a} a symbolic link to a place outside the work directory. If {@link #copyFromTree} created that link
     * first, it would then write {@code a/b} through the link.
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
        // Leave out the files that an earlier build in the tree has generated.
        sources.removeIf(path -> SourceFilter.isGenerated(path, found::contains));
        return sources;
    }

    /** Returns a file of a tree. For the tree under test, {@code version} overrides the disk. */
    Overlay.Entry read(Path tree, String path) throws IOException {
        return VersionFiles.read(tree.toAbsolutePath().normalize(), changesTo(tree), path);
    }

    /**
     * Returns {@code version} if {@code tree} is the tree under test. A selftest may come from another tree, which
     * gets no changes.
     */
    private Overlay changesTo(Path tree) throws IOException {
        return treeUnderTest != null && Files.isSameFile(treeUnderTest, tree) ? version : Overlay.NONE;
    }
}
