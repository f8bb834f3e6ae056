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

/** Reads a range of commits, or the uncommitted changes, into a {@link Versions}. It writes nothing to the checkout. */
final class Repository {
    /** The untracked files that count as uncommitted changes. */
    private static final Pattern SOURCE =
            Pattern.compile(".*\\.([chS]|rs)|(.*/)?(Makefile|Kbuild|Kconfig)(\\.(?!orig|rej)\\w+)?");

    private final Git git;
    private final String name;

    /** Works on a copy of the checkout's index, since even {@code git diff} may write to it. */
    Repository(Git git, String name) throws IOException {
        this.git = git;
        this.name = name;
        String gitDirectory = Git.decodeUtf8(git.output(name, Git.NO_INPUT, "rev-parse", "--absolute-git-dir"));
        Path index = Path.of(gitDirectory.strip(), "index");
        if (Files.exists(index)) {
            Files.copy(index, git.scratch().resolve(Git.INDEX), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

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

    private static boolean isNewSourceFile(Path tree, String path) {
        if (!SOURCE.matcher(path).matches()) {
            return false;
        }
        Path topLevelEntry = tree.resolve(path.split("/")[0]);
        return TreeFiles.isPartOfKernel(topLevelEntry)
                && !TreeFiles.isOutput(path, file -> Files.exists(tree.resolve(file)));
    }

    /**
     * A merge counts as a single patch.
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
        // The comparison with the disk ignores untracked files. One that the range adds must be absent from the base.
        base.putAll(filesThatDiffer(baseCommit, /* otherCommit= */ lastCommit));
        versions.setBase(base);
        for (Commit commit : commits) {
            String parent = commit.id() + "^";
            versions.addPatch(commit.subject(), filesThatDiffer(commit.id(), /* otherCommit= */ parent));
        }
    }

    private record Commit(String id, String subject) {}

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

    private Map<String, Overlay.Entry> filesThatDifferFromDisk(String commit) throws IOException {
        return oldSideOfDiff(commit);
    }

    private Map<String, Overlay.Entry> filesThatDiffer(String commit, String otherCommit) throws IOException {
        return oldSideOfDiff(commit, otherCommit);
    }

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

    private record Blob(String path, Overlay.Kind kind, String id) {}

    /**
     * For each file, {@code git cat-file} prints a line with the size, the contents, and a newline. For an unknown ID,
     * as of a DELETED file, it prints only a line that ends in "missing".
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

    private static Overlay.Kind kind(String mode) {
        return switch (mode) {
            case ":000000" -> Overlay.Kind.DELETED;
            case ":100755" -> Overlay.Kind.EXECUTABLE;
            case ":120000" -> Overlay.Kind.SYMLINK;
            default -> Overlay.Kind.FILE;
        };
    }
}
