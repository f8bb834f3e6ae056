package dev.pagetwin.checker.linux.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads commits and uncommitted changes from a git checkout. */
final class Repository {
    private static final Pattern SOURCE =
            Pattern.compile(".*\\.([chS]|rs)|(.*/)?(Makefile|Kbuild|Kconfig)(\\.(?!orig|rej)\\w+)?");

    private final Git git;
    private final String name;

    Repository(Git git, String name) throws IOException {
        this.git = git;
        this.name = name;
        Path index = Path.of(
                Git.utf8(git.output(name, "", "rev-parse", "--absolute-git-dir"))
                        .strip(),
                "index");
        if (Files.exists(index)) {
            Files.copy(index, git.scratch().resolve(Git.INDEX), StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    void uncommitted(Versions versions) throws IOException {
        if (!git.run("", "rev-parse", "--verify", "HEAD").succeeded()) {
            return;
        }
        Map<String, Overlay.Entry> base = differing("HEAD");
        Path tree = git.directory();
        for (String path : Git.fields(git.output(name, "", "ls-files", "-z", "--others", "--exclude-standard"))) {
            if (SOURCE.matcher(path).matches()
                    && TreeFiles.isSource(tree.resolve(path.split("/")[0]))
                    && !TreeFiles.isOutput(path, file -> Files.exists(tree.resolve(file)))) {
                base.putIfAbsent(path, Versions.ABSENT);
            }
        }
        Map<String, Overlay.Entry> disk = new HashMap<>();
        for (String path : base.keySet()) {
            disk.put(path, Versions.read(tree.resolve(path)));
        }
        if (!disk.equals(base)) {
            versions.base(base);
            versions.patch(name, disk);
        }
    }

    /** A merge counts as one patch. */
    void range(Versions versions) throws IOException {
        List<String> commits = Git.utf8(git.output(
                        name,
                        "",
                        "log",
                        "--reverse",
                        "--first-parent",
                        "--no-show-signature",
                        "--encoding=UTF-8",
                        "--format=%H %s",
                        "--end-of-options",
                        name.replace("...", ".."),
                        "--"))
                .lines()
                .toList();
        if (commits.isEmpty()) {
            throw new BadInput(name + ": found no commits, expected a range such as HEAD~3..HEAD");
        }
        String start = commits.get(0).split(" ")[0] + "^";
        Map<String, Overlay.Entry> base = differing(start);
        // A file that the range adds may be on disk, untracked.
        base.putAll(differing(start, commits.get(commits.size() - 1).split(" ")[0]));
        versions.base(base);
        for (String commit : commits) {
            String[] fields = commit.split(" ", 2);
            versions.patch(fields[1], differing(fields[0], fields[0] + "^"));
        }
    }

    /** The files of the first commit that differ from the second, or from the disk if there is no second. */
    private Map<String, Overlay.Entry> differing(String... commits) throws IOException {
        String command =
                "diff --raw -z --no-abbrev --no-renames --ignore-submodules " + String.join(" ", commits) + " --";
        List<String> fields = Git.fields(git.output(name, "", command.split(" ")));
        StringBuilder ids = new StringBuilder();
        for (int i = 0; i < fields.size(); i += 2) {
            ids.append(fields.get(i).split(" ")[2]).append('\n');
        }
        String blobs = git.output(name, ids.toString(), "cat-file", "--batch=%(objectsize)");
        Map<String, Overlay.Entry> files = new HashMap<>();
        int at = 0;
        for (int i = 0; i < fields.size(); i += 2) {
            String size = blobs.substring(at, blobs.indexOf('\n', at));
            at += size.length() + 1;
            Overlay.Kind kind = kind(fields.get(i).split(" ")[0]);
            String text = "";
            if (kind != Overlay.Kind.DELETED) {
                if (size.endsWith("missing")) {
                    throw new BadInput(name + ": the repository lacks the contents of " + fields.get(i + 1));
                }
                text = blobs.substring(at, at + Integer.parseInt(size));
                at += text.length() + 1;
            }
            files.put(fields.get(i + 1), new Overlay.Entry(kind, text));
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
