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
 * Applies the diffs of a patch series as {@code patch -p1} does, in a temporary directory. A file is copied there from
 * the user's tree when a diff first names it, so the user's tree is never written.
 *
 * <p>Diffs are untrusted. The paths in a diff are checked before it is applied, and the directory is checked
 * afterwards. So no diff can write outside the directory by {@code ..} or through a symbolic link.
 */
final class ScratchTree {
    /** git's file mode for a symbolic link. */
    private static final String SYMLINK_MODE = "120000";

    private final Path userTree;
    /** The temporary directory. It holds {@link #workTree}, and the input and output files of GNU patch and git. */
    private final Path scratch;
    /** The directory with the copied files, in which the diffs are applied. */
    private final Path workTree;
    /** Collects remarks for the user, such as a hunk that needed fuzz, or a line that was ignored. */
    private final Notes notes;
    /**
     * The paths that the diffs have named so far. Each of these files has been copied already, unless the user's tree
     * does not have it.
     */
    private final Set<Path> pathsOfAllDiffs = new HashSet<>();

    ScratchTree(Path userTree, Path scratch, Notes notes) throws IOException {
        this.userTree = userTree;
        this.scratch = scratch;
        this.workTree = Files.createDirectory(scratch.resolve("tree"));
        this.notes = notes;
    }

    /**
     * Whether a path is relative, and has no component {@code ..} or {@code .git}. This looks only at the text of the
     * path, and not at symbolic links.
     */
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
     * Applies a diff. Returns the new state of each file that the diff names, by its path: its content, or that it is
     * deleted.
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

    /** Returns the paths of a diff, after checking that none leaves the tree by its name or through a link. */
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

    /**
     * Copies a file from the user's tree, if it exists there, when a diff names it for the first time. Later diffs find
     * the patched copy.
     */
    private void copyFromTreeOnce(Path path) throws IOException {
        boolean isFirstMention = pathsOfAllDiffs.add(path);
        if (isFirstMention && Versions.readEntry(userTree.resolve(path)).kind() != Overlay.Kind.DELETED) {
            Files.createDirectories(Directories.parent(workTree.resolve(path)));
            Files.copy(userTree.resolve(path), workTree.resolve(path), LinkOption.NOFOLLOW_LINKS);
        }
    }

    /**
     * Reads the patched files, following no link. Throws if the directory has a file that no diff has named. Such a
     * file means that GNU patch or git has read a path differently from our parser, and has written to an unchecked
     * path.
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

    /** Applies a binary diff with git, since GNU patch cannot apply it, and returns the errors. */
    private List<String> gitApply(Diff diff) throws IOException {
        Subprocess.Result result =
                new Git(workTree, scratch).run(diff.text(), "apply", "--whitespace=nowarn", "--reject");
        return result.succeeded() ? List.of() : Git.errors(result);
    }
}
