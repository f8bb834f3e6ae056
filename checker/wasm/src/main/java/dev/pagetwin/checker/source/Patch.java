package dev.pagetwin.checker.source;

import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.wasm.SourceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A patch, applied to copies of the files that it touches. */
public final class Patch {
    private static final Pattern TOUCHED = Pattern.compile("\\+\\+\\+ [^/\\s]+/(\\S+).*");
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final Path tree;
    private final Path copies;
    private final List<String> names = new ArrayList<>();

    /**
     * Applies the patch.
     *
     * @param file output of {@code git diff} or {@code git format-patch}, for {@code patch -p1}
     * @param tree the kernel tree, which is not modified
     * @param copies the directory for patched copies
     */
    public Patch(Path file, Path tree, Path copies) throws IOException, SourceException {
        this.tree = tree.toAbsolutePath().normalize();
        this.copies = copies;
        if (!Files.isRegularFile(file)) {
            throw new SourceException(file + ": found no such file, expected a patch");
        }
        for (String line : Files.readString(file).lines().toList()) {
            Matcher matcher = TOUCHED.matcher(line);
            if (matcher.matches()) {
                names.add(String.valueOf(matcher.group(1)));
            }
        }
        if (names.isEmpty()) {
            throw new SourceException(file + ": found no line such as +++ b/mm/swapfile.c, expected a patch");
        }
        for (String name : names) {
            Path copy = copies.resolve(name).normalize();
            if (!copy.startsWith(copies)) {
                throw new SourceException(file + ": found a file outside of the tree, " + name);
            }
            Files.createDirectories(copy.resolveSibling("."));
            if (Files.exists(this.tree.resolve(name))) {
                Files.copy(this.tree.resolve(name), copy);
            }
        }
        if (Subprocess.onPath("patch") == null) {
            throw new SourceException("patch(1) is not installed: apt-get install patch");
        }
        Subprocess.Result said = new Subprocess(List.of(
                        "patch",
                        "-p1",
                        "-s",
                        "-f",
                        "--no-backup-if-mismatch",
                        "-i",
                        file.toAbsolutePath().toString()))
                .in(copies)
                .run(copies, LIMIT);
        if (!said.succeeded()) {
            throw new SourceException(file + ": does not apply to " + tree + ": "
                    + said.out()
                            .lines()
                            .filter(line -> line.contains("FAILED"))
                            .findFirst()
                            .orElse(said.errorLine()));
        }
    }

    /** The files that the patch changes or adds, relative to the tree's root. */
    public List<String> names() {
        return List.copyOf(names);
    }

    /**
     * A source file whose code the patch changes: its name in the tree, its patched copy, its new or changed functions.
     */
    record Change(String name, Path copy, List<CFunction> functions) {}

    /** The source files in which more than comments and layout changed. */
    List<Change> changes() throws IOException {
        List<Change> changes = new ArrayList<>();
        for (String name :
                names.stream().filter(one -> one.matches(".*\\.[chS]")).toList()) {
            Path copy = copies.resolve(name).normalize();
            String before = textOf(tree.resolve(name));
            String after = textOf(copy);
            if (!CFunction.tokenize(before).equals(CFunction.tokenize(after))) {
                List<List<String>> old =
                        CFunction.in(before).stream().map(CFunction::tokens).toList();
                changes.add(new Change(
                        name,
                        copy,
                        CFunction.in(after).stream()
                                .filter(one -> !old.contains(one.tokens()))
                                .toList()));
            }
        }
        return changes;
    }

    private static String textOf(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file) : "";
    }

    /** The patched copy of a file, or the file itself if unchanged. */
    Path applied(Path file) {
        Path whole = file.toAbsolutePath().normalize();
        Path copy = copies.resolve(whole.startsWith(tree) ? tree.relativize(whole) : file);
        return Files.exists(copy) ? copy : file;
    }

    /** The headers that the patch adds, and the files it adds in the same directories as these. */
    List<Path> addedFiles(List<Path> files) {
        return names.stream()
                .filter(name -> !Files.exists(tree.resolve(name)))
                .map(copies::resolve)
                .filter(one -> !files.contains(one))
                .filter(one -> one.toString().endsWith(".h")
                        || one.toString().endsWith(".c")
                                && files.stream()
                                        .anyMatch(file -> applied(file)
                                                .resolveSibling(".")
                                                .equals(one.resolveSibling("."))))
                .toList();
    }
}
