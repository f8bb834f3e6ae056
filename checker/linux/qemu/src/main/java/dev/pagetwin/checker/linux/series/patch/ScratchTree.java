package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies diffs as {@code patch -p1} does, to copies of the user's files. Diffs are untrusted, so their paths are
 * checked before and the directory afterwards: none can write outside it by {@code ..} or through a symbolic link.
 */
final class ScratchTree {
    /** git's file mode for a symbolic link. */
    private static final String SYMLINK_MODE = "120000";

    private final Path userTree;
    private final Path scratch;
    private final Path workTree;
    private final Notes notes;
    private final Set<Path> pathsOfAllDiffs = new HashSet<>();

    ScratchTree(Path userTree, Path scratch, Notes notes) throws IOException {
        this.userTree = userTree;
        this.scratch = scratch;
        this.workTree = Files.createDirectory(scratch.resolve("tree"));
        this.notes = notes;
    }

    /** Looks only at the text of the path, and not at symbolic links. */
    static boolean staysInside(String path) {
        try {
            return !path.isEmpty()
                    && !Path.of(path).isAbsolute()
                    && Stream.of(path.split("/")).noneMatch(Set.of("..", ".git")::contains);
        } catch (InvalidPathException _) {
            return false;
        }
    }

    /**
     * Returns the new state of each file that the diff names.
     *
     * @throws BadInput if a path leaves the tree, or if the diff does not apply. The message has one line for each
     *     failed hunk
     */
    Map<String, Overlay.Entry> apply(Diff diff) throws IOException {
        Set<Path> pathsOfDiff = checkedPaths(diff);
        for (Path path : pathsOfDiff) {
            copyFromTreeOnce(path);
        }
        diff.possiblyLostChanges().forEach(line -> notes.add(Notes.Kind.IGNORED, line));
        List<String> failures = diff.isBinary() ? gitApply(diff) : GnuPatch.apply(diff, workTree, scratch, notes);
        if (!failures.isEmpty()) {
            throw new BadInput(failures);
        }
        return readPatchedFiles(pathsOfDiff);
    }

    private Set<Path> checkedPaths(Diff diff) {
        Set<Path> pathsOfDiff = new HashSet<>();
        for (String path : diff.paths()) {
            if (!staysInside(path)) {
                throw notInTreeError(path);
            }
            pathsOfDiff.add(Path.of(path).normalize());
        }
        // A git diff that creates a link has a line such as "new file mode 120000".
        boolean makesLinks = diff.text().contains(" " + SYMLINK_MODE);
        for (Path path : pathsOfDiff) {
            // No directory above the file may be a link. A diff could also create a link "a", and then write to "a/b".
            for (Path ancestor = path.getParent(); ancestor != null; ancestor = ancestor.getParent()) {
                boolean mayBecomeLink = makesLinks && pathsOfDiff.contains(ancestor);
                if (Files.isSymbolicLink(workTree.resolve(ancestor)) || mayBecomeLink) {
                    throw notInTreeError(path.toString());
                }
            }
        }
        return pathsOfDiff;
    }

    private static BadInput notInTreeError(String path) {
        return new BadInput("the path " + path + " is not a source file inside the tree");
    }

    private void copyFromTreeOnce(Path path) throws IOException {
        boolean isFirstMention = pathsOfAllDiffs.add(path);
        if (isFirstMention && Versions.readEntry(userTree.resolve(path)).kind() != Overlay.Kind.DELETED) {
            Files.createDirectories(Directories.parent(workTree.resolve(path)));
            Files.copy(userTree.resolve(path), workTree.resolve(path), LinkOption.NOFOLLOW_LINKS);
        }
    }

    /**
     * Follows no link. A file that no diff has named means that GNU patch or git has read a path differently from our
     * parser, and has written to an unchecked one.
     */
    private Map<String, Overlay.Entry> readPatchedFiles(Set<Path> pathsOfDiff) throws IOException {
        Set<Path> filesInWorkTree;
        try (Stream<Path> files = Files.walk(workTree)) {
            filesInWorkTree = files.filter(file -> !Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS))
                    .map(workTree::relativize)
                    .collect(Collectors.toSet());
        }
        for (Path path : filesInWorkTree) {
            if (!pathsOfAllDiffs.contains(path)) {
                throw notInTreeError(path.toString());
            }
        }
        Map<String, Overlay.Entry> files = new HashMap<>();
        for (Path path : pathsOfDiff) {
            boolean exists = filesInWorkTree.contains(path);
            files.put(path.toString(), exists ? Versions.readEntry(workTree.resolve(path)) : Versions.ABSENT);
        }
        return files;
    }

    /** GNU patch cannot apply a binary diff. Returns the errors. */
    private List<String> gitApply(Diff diff) throws IOException {
        Subprocess.Result result =
                new Git(workTree, scratch).run(diff.text(), "apply", "--whitespace=nowarn", "--reject");
        return result.succeeded() ? List.of() : Git.errors(result);
    }
}
