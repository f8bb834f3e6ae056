package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collects the base and the kernel after each patch, and turns them into a {@link Series}. */
final class Versions {
    static final Overlay.Entry ABSENT = new Overlay.Entry(Overlay.Kind.DELETED, /* text= */ "");

    private final Path tree;
    /** The files in which the latest version differs from the user's tree. */
    private final SortedMap<String, Overlay.Entry> current = new TreeMap<>();

    private final Set<String> touched = new TreeSet<>();

    private final List<Series.Patch> patches = new ArrayList<>();
    private Overlay base = Overlay.NONE;

    Versions(Path tree) {
        this.tree = tree;
    }

    /** Follows no link, and returns {@link #ABSENT} for anything but a file or a link. */
    static Overlay.Entry readEntry(Path file) throws IOException {
        if (Files.isSymbolicLink(file)) {
            return new Overlay.Entry(
                    Overlay.Kind.SYMLINK, Files.readSymbolicLink(file).toString());
        }
        if (!Files.isRegularFile(file)) {
            return ABSENT;
        }
        return new Overlay.Entry(
                Files.isExecutable(file) ? Overlay.Kind.EXECUTABLE : Overlay.Kind.FILE,
                Files.readString(file, ISO_8859_1));
    }

    /** Call it before the first patch. Without it, the base is the user's tree. */
    void setBase(Map<String, Overlay.Entry> files) throws IOException {
        base = update(files);
    }

    void addPatch(String subject, Map<String, Overlay.Entry> files) throws IOException {
        touched.addAll(files.keySet());
        patches.add(new Series.Patch(subject, update(files)));
    }

    private Overlay update(Map<String, Overlay.Entry> files) throws IOException {
        for (var file : files.entrySet()) {
            if (file.getValue().equals(readEntry(tree.resolve(file.getKey())))) {
                current.remove(file.getKey());
            } else {
                current.put(file.getKey(), file.getValue());
            }
        }
        return new Overlay(new TreeMap<>(current));
    }

    Series toSeries(String description, List<String> notes, Git git) throws IOException {
        List<Series.FileChange> changes = new ArrayList<>();
        for (String path : touched) {
            Overlay.Entry disk = readEntry(tree.resolve(path));
            String before = base.files().getOrDefault(path, disk).text();
            String after = current.getOrDefault(path, disk).text();
            if (!before.equals(after)) {
                changes.add(new Series.FileChange(path, before, after, disk.text(), hunks(git, before, after)));
            }
        }
        return new Series(description, base, List.copyOf(patches), List.copyOf(changes), notes);
    }

    /** The texts must differ. {@code git diff} then exits with 1. */
    private static List<Series.Hunk> hunks(Git git, String before, String after) throws IOException {
        Files.writeString(git.directory().resolve("before"), before, ISO_8859_1);
        Files.writeString(git.directory().resolve("after"), after, ISO_8859_1);
        Subprocess.Result diff = git.run(
                Git.NO_INPUT,
                "diff",
                "--no-index",
                "--no-ext-diff",
                "--no-color",
                "--text",
                "--histogram",
                "--inter-hunk-context=0",
                "-U0",
                "before",
                "after");
        if (diff.code() != 1) {
            throw new SetupException("git diff: " + Git.error(diff));
        }
        return Stream.of(diff.out().split("\n"))
                .filter(line -> line.startsWith("@@ -"))
                .map(Versions::parseHunkHeader)
                .toList();
    }

    static Series.Hunk parseHunkHeader(String header) {
        String[] words = header.split(" ");
        return new Series.Hunk(startOf(words[1]), countOf(words[1]), startOf(words[2]), countOf(words[2]));
    }

    private static int startOf(String range) {
        return Integer.parseInt(range.substring(1).split(",")[0]);
    }

    /** Returns the length of a range, which diff leaves out if it is 1. */
    private static int countOf(String range) {
        int comma = range.indexOf(',');
        return comma < 0 ? 1 : Integer.parseInt(range.substring(comma + 1));
    }
}
