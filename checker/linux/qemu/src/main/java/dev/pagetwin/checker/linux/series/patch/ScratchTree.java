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
 * Applies the diffs of a patch series as {@code patch -p1} does, in a temporary directory. A file is copied there from
 * the user's tree when a diff first names it, so the user's tree is never written.
 *
 * <p>Diffs are untrusted. The paths in a diff are checked before it is applied, and the directory is checked
 * afterwards. So no diff can write outside the directory by {@code ..} or through a symbolic link.
 */
final class ScratchTree {
    /**
     * A line of GNU patch's output that names the current file. That is either {@code patching file mm/swap.c}, or a
     * header of the diff that GNU patch quotes after a bar, such as {@code |+++ b/mm/swap.c}. Group 1 is the path, here
     * {@code mm/swap.c}.
     */
    private static final Pattern CURRENT_FILE =
            Pattern.compile("(?:patching (?:file|symbolic link) |\\|(?:\\+\\+\\+|---|diff --git) [^/\\s]+/)(\\S+).*");
    /**
     * GNU patch's line for a hunk that applied only after some of its context was ignored. Group 1 is the line number.
     */
    private static final Pattern FUZZ = Pattern.compile("Hunk #\\d+ succeeded at (\\d+) with fuzz .*");
    /** GNU patch's line for a failed hunk. The groups are the hunk's number, its line, and any remark. */
    private static final Pattern FAILED = Pattern.compile("Hunk #(\\d+) FAILED at (\\d+)(.*)\\.");
    /**
     * The lines of GNU patch's output that tell the user nothing more: a hunk that has applied, the count of failed
     * hunks, a line that starts with a bar, a parenthesis or a dash, and the advice about a missing file. The last
     * alternative is empty, and matches an empty line.
     */
    private static final Pattern NOISE = Pattern.compile("Hunk #\\d+ succeeded .*|\\d+ out of \\d+ hunks? .*|[|(-].*"
            + "|can't find file .*|Perhaps you .*|The text leading .*|");

    /** git's file mode for a symbolic link. */
    private static final String SYMLINK_MODE = "120000";

    /** The user's tree. */
    private final Path tree;
    /** The temporary directory, which holds {@link #copy} and the files of the tools. */
    private final Path scratch;
    /** The directory with the copied files, in which the diffs are applied. */
    private final Path copy;
    /** Collects remarks for the user, such as a hunk that needed fuzz, or a line that was ignored. */
    private final Notes notes;
    /** The paths that the diffs have named so far, and that {@link #fetch} has therefore copied if they exist. */
    private final Set<Path> fetched = new HashSet<>();

    ScratchTree(Path tree, Path scratch, Notes notes) throws IOException {
        this.tree = tree;
        this.scratch = scratch;
        this.copy = Files.createDirectory(scratch.resolve("tree"));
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
        } catch (InvalidPathException e) {
            return false;
        }
    }

    /**
     * Applies a diff. Returns the new state of each file that the diff names, by its path: its content, or that it is
     * deleted.
     *
     * @throws BadInput with one line for each hunk that fails
     */
    Map<String, Overlay.Entry> apply(Diff diff) throws IOException {
        Set<Path> paths = checkedPaths(diff);
        for (Path path : paths) {
            fetch(path);
        }
        // Strays are skipped lines outside the hunks that might be lost changes.
        diff.strays().forEach(line -> notes.add(Notes.Kind.IGNORED, line));
        List<String> failures = diff.binary() ? gitApply(diff) : gnuPatch(diff);
        if (!failures.isEmpty()) {
            throw new BadInput(failures);
        }
        return readPatchedFiles(paths);
    }

    /** Returns the paths of a diff, after checking that none leaves the tree by its name or through a link. */
    private Set<Path> checkedPaths(Diff diff) {
        Set<Path> paths = new HashSet<>();
        for (String path : diff.paths()) {
            if (!staysInside(path)) {
                throw notInTreeError(path);
            }
            paths.add(Path.of(path).normalize());
        }
        // A git diff that creates a link has a line such as "new file mode 120000".
        boolean makesLinks = diff.text().contains(" " + SYMLINK_MODE);
        for (Path path : paths) {
            // No directory above the file may be a link. Nor may this diff itself be able to make it a link.
            for (Path ancestor = path.getParent(); ancestor != null; ancestor = ancestor.getParent()) {
                if (Files.isSymbolicLink(copy.resolve(ancestor)) || (makesLinks && paths.contains(ancestor))) {
                    throw notInTreeError(path.toString());
                }
            }
        }
        return paths;
    }

    private static BadInput notInTreeError(String path) {
        return new BadInput("the path " + path + " is not a source file inside the tree");
    }

    /**
     * Copies a file from the user's tree when a diff names it for the first time. Later diffs find the patched copy.
     * Nothing is copied if the tree has no such file, which {@link Versions#read} reports as {@code DELETED}.
     */
    private void fetch(Path path) throws IOException {
        if (fetched.add(path) && Versions.read(tree.resolve(path)).kind() != Overlay.Kind.DELETED) {
            Files.createDirectories(Directories.parent(copy.resolve(path)));
            Files.copy(tree.resolve(path), copy.resolve(path), LinkOption.NOFOLLOW_LINKS);
        }
    }

    /**
     * Reads the patched files, following no link. Throws if the directory has a file that no diff has named. GNU patch
     * or git has then understood a path differently than our parser, so that path was never checked.
     */
    private Map<String, Overlay.Entry> readPatchedFiles(Set<Path> paths) throws IOException {
        Set<Path> present;
        try (Stream<Path> files = Files.walk(copy)) {
            present = files.filter(file -> !Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS))
                    .map(copy::relativize)
                    .collect(Collectors.toSet());
        }
        for (Path path : present) {
            if (!fetched.contains(path)) {
                throw notInTreeError(path.toString());
            }
        }
        Map<String, Overlay.Entry> files = new HashMap<>();
        for (Path path : paths) {
            files.put(path.toString(), present.contains(path) ? Versions.read(copy.resolve(path)) : Versions.ABSENT);
        }
        return files;
    }

    /** Applies a binary diff with git, since GNU patch cannot apply it, and returns the errors. */
    private List<String> gitApply(Diff diff) throws IOException {
        Subprocess.Result result = new Git(copy, scratch).run(diff.text(), "apply", "--whitespace=nowarn", "--reject");
        return result.succeeded() ? List.of() : Git.errors(result);
    }

    /** Applies a text diff, and returns the errors. */
    private List<String> gnuPatch(Diff diff) throws IOException {
        if (diff.paths().isEmpty()) {
            return List.of("no file header has a directory in it, as patch -p1 needs");
        }
        Path patch = Subprocess.onPath("patch");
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
                .in(copy)
                .run(scratch, Duration.ofMinutes(10));
        List<String> failures = readPatchOutput(result.out() + result.err());
        if (result.succeeded()) {
            return List.of();
        }
        return failures.isEmpty() ? List.of(result.errorLine()) : failures;
    }

    /** Reads GNU patch's output: notes the hunks that needed fuzz, and returns the errors. */
    private List<String> readPatchOutput(String output) {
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
            } else if (!NOISE.matcher(line).matches()) {
                // Pass on any other message, but reword it to fit into our error, which already names the patch.
                failures.add(line.replace("  Skipping patch.", "").replace("The next patch", "it"));
            }
        }
        return failures;
    }
}
