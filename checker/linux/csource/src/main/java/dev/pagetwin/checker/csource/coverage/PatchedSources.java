package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.CFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Writes patched copies of a tree's files to another directory, and compares them. Never modifies the tree. */
public final class PatchedSources {
    private final Path tree;
    private final Path copies;
    private final List<String> names;

    /**
     * {@code texts} has the patched files by their names in the tree, in ISO 8859-1, so that a character is a byte.
     *
     * @throws IOException if a copy cannot be written
     */
    public PatchedSources(Map<String, String> texts, Path tree, Path copies) throws IOException {
        this.tree = tree.toAbsolutePath().normalize();
        this.copies = copies;
        this.names = List.copyOf(texts.keySet());
        for (Map.Entry<String, String> text : texts.entrySet()) {
            Path copy = copies.resolve(text.getKey());
            Files.createDirectories(directoryOf(copy));
            Files.writeString(copy, text.getValue(), StandardCharsets.ISO_8859_1);
        }
    }

    /** A file whose code the patch changes. {@code changedFunctions} includes those that use a changed macro. */
    public record Change(
            String name,
            Path patchedCopy,
            List<SourceFunction> changedFunctions,
            List<List<String>> oldBlocks,
            SourceFile before,
            SourceFile after) {}

    /**
     * The source files in which more than comments and layout changed.
     *
     * @throws IOException if a file cannot be read
     */
    public List<Change> changes() throws IOException {
        List<Change> changes = new ArrayList<>();
        List<String> sourceNames =
                names.stream().filter(name -> name.matches(".*\\.[chS]")).toList();
        for (String name : sourceNames) {
            Path copy = copies.resolve(name).normalize();
            SourceFile before = parse(tree.resolve(name));
            SourceFile after = parse(copy);
            if (!before.words().equals(after.words())) {
                // A function also counts as changed if a macro that it uses from this file has changed.
                List<List<String>> oldFunctions =
                        before.functions().stream().map(before::wordsWithMacros).toList();
                List<SourceFunction> changedFunctions = after.functions().stream()
                        .filter(function -> !oldFunctions.contains(after.wordsWithMacros(function)))
                        .toList();
                List<List<String>> oldBlocks = name.endsWith(".S") ? List.of() : blocksOf(before);
                changes.add(new Change(name, copy, changedFunctions, oldBlocks, before, after));
            }
        }
        return changes;
    }

    private static List<List<String>> blocksOf(SourceFile file) {
        return file.functions().stream()
                .flatMap(function -> BlockSplitter.split(function).stream())
                .map(BasicBlock::tokens)
                .toList();
    }

    private static SourceFile parse(Path file) throws IOException {
        return SourceFile.of(file.toString(), Files.exists(file) ? CFile.textOf(file) : "");
    }

    public Path patchedCopyOrOriginal(Path file) {
        Path absolute = file.toAbsolutePath().normalize();
        Path copy = copies.resolve(absolute.startsWith(tree) ? tree.relativize(absolute) : file);
        return Files.exists(copy) ? copy : file;
    }

    /** The added files to compile with {@code files}: all new headers, and new C files in the same directories. */
    public List<Path> addedFiles(List<Path> files) {
        return names.stream()
                .filter(name -> !Files.exists(tree.resolve(name)))
                .map(copies::resolve)
                .filter(path -> !files.contains(path))
                .filter(path -> path.toString().endsWith(".h") || isCFileBeside(path, files))
                .toList();
    }

    private boolean isCFileBeside(Path path, List<Path> files) {
        Path directory = directoryOf(path);
        return path.toString().endsWith(".c")
                && files.stream()
                        .map(this::patchedCopyOrOriginal)
                        .anyMatch(file -> directoryOf(file).equals(directory));
    }

    private static Path directoryOf(Path file) {
        return file.resolveSibling(".");
    }
}
