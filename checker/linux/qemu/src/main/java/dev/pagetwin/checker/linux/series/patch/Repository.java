package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads a patch series from a git checkout: a range of commits, or the uncommitted changes. It writes nothing to the
 * checkout.
 *
 * <p>The result goes to a {@link Versions}, which first gets the <i>base</i>, the kernel before the series, and then
 * each patch. The base is given as the files in which it differs from the disk, and a patch as the files that it
 * changes. Both are maps from a path to an {@link Overlay.Entry}, which holds the file's type and whole text.
 */
final class Repository {
    /**
     * The untracked files that count as part of the uncommitted changes: sources and build files, such as swap.c or
     * Kconfig.debug, but not Makefile.orig or Makefile.rej.
     */
    private static final Pattern SOURCE =
            Pattern.compile(".*\\.([chS]|rs)|(.*/)?(Makefile|Kbuild|Kconfig)(\\.(?!orig|rej)\\w+)?");

    private final Git git;
    /** What is being read, in words for the user. Error messages start with it. */
    private final String name;

    /**
     * Copies the checkout's index to the temporary directory of {@code git}. All commands use that copy, since even
     * {@code git diff} may write to the index.
     */
    Repository(Git git, String name) throws IOException {
        this.git = git;
        this.name = name;
        String gitDirectory = Git.decodeUtf8(git.output(name, Git.NO_INPUT, "rev-parse", "--absolute-git-dir"));
        Path index = Path.of(gitDirectory.strip(), "index");
        if (Files.exists(index)) {
            Files.copy(index, git.scratch().resolve(Git.INDEX), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    /** Adds the staged and unstaged changes and the new source files as one patch, if there are any. */
    void addUncommittedChangesTo(Versions versions) throws IOException {
        boolean hasCommits =
                git.run(Git.NO_INPUT, "rev-parse", "--verify", "HEAD").succeeded();
        if (!hasCommits) {
            return;
        }
        Map<String, Overlay.Entry> base = filesThatDifferFromDisk("HEAD");
        Path tree = git.directory();
        List<String> untracked =
                Git.splitAtNuls(git.output(name, Git.NO_INPUT, "ls-files", "-z", "--others", "--exclude-standard"));
        for (String path : untracked) {
            if (isNewSourceFile(tree, path)) {
                base.putIfAbsent(path, Versions.ABSENT);
            }
        }
        Map<String, Overlay.Entry> disk = new HashMap<>();
        for (String path : base.keySet()) {
            disk.put(path, Versions.readEntry(tree.resolve(path)));
        }
        if (!disk.equals(base)) {
            versions.setBase(base);
            versions.addPatch(name, disk);
        }
    }

    /** Whether an untracked file is part of the kernel's sources, and no output of a build or of pagetwin. */
    private static boolean isNewSourceFile(Path tree, String path) {
        if (!SOURCE.matcher(path).matches()) {
            return false;
        }
        Path topLevelEntry = tree.resolve(path.split("/")[0]);
        return TreeFiles.isPartOfKernel(topLevelEntry)
                && !TreeFiles.isOutput(path, file -> Files.exists(tree.resolve(file)));
    }

    /**
     * Adds each commit of the range as a patch. A merge counts as a single patch.
     *
     * @throws BadInput if the range is empty or unknown
     */
    void addCommitsTo(Versions versions, String range) throws IOException {
        List<Commit> commits = commitsIn(range);
        if (commits.isEmpty()) {
            throw new BadInput(name + ": has no commits; give a range such as HEAD~3..HEAD");
        }
        String baseCommit = commits.getFirst().id() + "^";
        String lastCommit = commits.getLast().id();
        Map<String, Overlay.Entry> base = filesThatDifferFromDisk(baseCommit);
        // That comparison with the disk ignores untracked files. A file that the range adds may be on disk but
        // untracked, and the base must list it as absent. Comparing with the last commit finds such files.
        base.putAll(filesThatDiffer(baseCommit, /* otherCommit= */ lastCommit));
        versions.setBase(base);
        for (Commit commit : commits) {
            String parent = commit.id() + "^";
            versions.addPatch(commit.subject(), filesThatDiffer(commit.id(), /* otherCommit= */ parent));
        }
    }

    private record Commit(String id, String subject) {}

    /** Returns the commits of the range, the oldest first. */
    private List<Commit> commitsIn(String range) throws IOException {
        // For "A...B", git log would also list the commits that only A has. The series is those that only B has.
        String twoDotRange = range.replace("...", "..");
        String log = git.output(
                name,
                Git.NO_INPUT,
                "log",
                "--reverse",
                "--first-parent",
                "--no-show-signature",
                "--encoding=UTF-8",
                "--format=%H %s",
                "--end-of-options",
                twoDotRange,
                "--");
        return Git.decodeUtf8(log)
                .lines()
                .map(line -> line.split(" ", 2))
                .map(fields -> new Commit(fields[0], fields[1]))
                .toList();
    }

    /** Returns the files of {@code commit} that differ from the disk. */
    private Map<String, Overlay.Entry> filesThatDifferFromDisk(String commit) throws IOException {
        return oldSideOfDiff(commit);
    }

    /** Returns the files of {@code commit} that differ from {@code otherCommit}. */
    private Map<String, Overlay.Entry> filesThatDiffer(String commit, String otherCommit) throws IOException {
        return oldSideOfDiff(commit, otherCommit);
    }

    /** Runs {@code git diff} on the commits, and returns the files that it lists, as the first commit has them. */
    private Map<String, Overlay.Entry> oldSideOfDiff(String... commits) throws IOException {
        String command =
                "diff --raw -z --no-abbrev --no-renames --ignore-submodules " + String.join(" ", commits) + " --";
        List<String> fields = Git.splitAtNuls(git.output(name, Git.NO_INPUT, command.split(" ")));
        List<Blob> changed = new ArrayList<>();
        for (int i = 0; i < fields.size(); i += 2) {
            // The fields alternate between ":OLD_MODE NEW_MODE OLD_ID NEW_ID STATUS" and the path.
            String[] modesAndIds = fields.get(i).split(" ");
            String oldMode = modesAndIds[0];
            String oldId = modesAndIds[2];
            String path = fields.get(i + 1);
            changed.add(new Blob(path, kind(oldMode), oldId));
        }
        return contents(changed);
    }

    /** A file of a commit, with the ID of its contents. */
    private record Blob(String path, Overlay.Kind kind, String id) {}

    /**
     * Reads the contents of all these files with a single {@code git cat-file}. For each file, git prints a line with
     * the size, then the contents, and then a newline. For an unknown ID, it prints only a line that ends in "missing".
     * A file of the kind DELETED does not exist in the commit, so it always gets that line.
     */
    private Map<String, Overlay.Entry> contents(List<Blob> wanted) throws IOException {
        String ids = wanted.stream().map(blob -> blob.id() + "\n").collect(Collectors.joining());
        String output = git.output(name, ids, "cat-file", "--batch=%(objectsize)");
        Map<String, Overlay.Entry> files = new HashMap<>();
        int offset = 0;
        for (Blob blob : wanted) {
            String sizeLine = output.substring(offset, output.indexOf('\n', offset));
            offset += sizeLine.length() + 1;

            String text = "";
            if (blob.kind() != Overlay.Kind.DELETED) {
                if (sizeLine.endsWith("missing")) {
                    throw new BadInput(name + ": the repository lacks the contents of " + blob.path());
                }
                text = output.substring(offset, offset + Integer.parseInt(sizeLine));
                offset += text.length() + 1;
            }
            files.put(blob.path(), new Overlay.Entry(blob.kind(), text));
        }
        return files;
    }

    /** Converts a git file mode, with the colon that {@code git diff --raw} puts before it. */
    private static Overlay.Kind kind(String mode) {
        return switch (mode) {
            case ":000000" -> Overlay.Kind.DELETED;
            case ":100755" -> Overlay.Kind.EXECUTABLE;
            case ":120000" -> Overlay.Kind.SYMLINK;
            default -> Overlay.Kind.FILE;
        };
    }
}
