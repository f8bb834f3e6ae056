package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies diffs as {@code patch -p1} does, to copies of the user's files. Diffs are untrusted, so their paths are
 * checked before and the directory afterwards: none can write outside it by {@code ..} or through a symbolic link.
 */
final class ScratchTree {
    /** git's file mode for a symbolic link. */
    private static final String SYMLINK_MODE = "120000";

    /** Matches {@code patching file mm/swap.c}, or a quoted header such as {@code |+++ b/mm/swap.c}. */
    private static final Pattern CURRENT_FILE =
            Pattern.compile("(?:patching (?:file|symbolic link) |\\|(?:\\+\\+\\+|---|diff --git) [^/\\s]+/)(\\S+).*");

    private static final Pattern FUZZ = Pattern.compile("Hunk #\\d+ succeeded at (\\d+) with fuzz .*");
    private static final Pattern FAILED = Pattern.compile("Hunk #(\\d+) FAILED at (\\d+)(.*)\\.");
    private static final Pattern UNINFORMATIVE = Pattern.compile("Hunk #\\d+ succeeded .*"
            + "|\\d+ out of \\d+ hunks? .*"
            + "|[|(-].*"
            + "|can't find file .*|Perhaps you .*|The text leading .*"
            + "|");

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
        List<String> failures = diff.isBinary() ? gitApply(diff) : applyWithGnuPatch(diff, workTree, scratch, notes);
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

    /**
     * Applies a diff with GNU patch to a copy of the sources, and turns its output into errors and notes for the user.
     * Returns the errors. Hunks that needed fuzz go into {@code notes}.
     */
    private static List<String> applyWithGnuPatch(Diff diff, Path copy, Path scratch, Notes notes) throws IOException {
        if (diff.paths().isEmpty()) {
            return List.of("no file header has a directory in it, as patch -p1 needs");
        }
        Path patch = Subprocess.findOnPath("patch");
        if (patch == null) {
            throw new SetupException("patch: not found; install GNU patch to apply a series");
        }
        Subprocess.Result result = new Subprocess(
                        patch.toString(),
                        "--strip=1",
                        // No questions, and a patch that looks reversed fails.
                        "--batch",
                        "--forward",
                        // Fetch nothing from version control, and leave no backup or reject files.
                        "--get=0",
                        "--no-backup-if-mismatch",
                        "--reject-file=-",
                        "--quoting-style=literal",
                        "--input=" + Files.writeString(scratch.resolve("input"), diff.text(), ISO_8859_1))
                .inDirectory(copy)
                .run(scratch, Duration.ofMinutes(10));
        List<String> failures = readPatchOutput(result.out() + result.err(), notes);
        if (result.succeeded()) {
            return List.of();
        }
        return failures.isEmpty() ? List.of(result.errorLine()) : failures;
    }

    private static List<String> readPatchOutput(String output, Notes notes) {
        List<String> failures = new ArrayList<>();
        String file = "";
        // GNU patch breaks some of its sentences before "which". Join them, so that each message is one line.
        for (String line : output.replace(",\nwhich", ", which").lines().toList()) {
            Matcher named = CURRENT_FILE.matcher(line);
            Matcher fuzz = FUZZ.matcher(line);
            Matcher failed = FAILED.matcher(line);
            if (named.matches()) {
                file = String.valueOf(named.group(1));
            } else if (fuzz.matches()) {
                notes.add(Notes.Kind.FUZZ, file + ":" + fuzz.group(1));
            } else if (failed.matches()) {
                failures.add("hunk " + failed.group(1) + " at " + file + ":" + failed.group(2) + " does not apply"
                        + failed.group(3));
            } else if (line.startsWith("Reversed ")) {
                failures.add("the tree already has the change to " + file + ", or the patch is reversed");
            } else if (line.startsWith("No file to patch")) {
                failures.add("the tree has no " + file);
            } else if (!UNINFORMATIVE.matcher(line).matches()) {
                // Pass on any other message, but reword it to fit into our error, which already names the patch.
                failures.add(line.replace("  Skipping patch.", "").replace("The next patch", "it"));
            }
        }
        return failures;
    }
}
