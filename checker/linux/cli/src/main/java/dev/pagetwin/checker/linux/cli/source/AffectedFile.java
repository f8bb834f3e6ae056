package dev.pagetwin.checker.linux.cli.source;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.csource.KernelSource;
import dev.pagetwin.checker.csource.SourceDesign;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A C file that a series affects, and that can run on the model. All headers but {@code source.headers()} are stubs.
 * {@code tree} may or may not have the series applied. {@code baseDirectory} is empty, and gets the unpatched files.
 */
public record AffectedFile(KernelSource source, Path tree, Series series, Path baseDirectory) {
    /**
     * @throws IOException if the unpatched files cannot be copied
     * @throws SourceException if either version does not compile
     */
    public SourceDesign compile() throws IOException, SourceException {
        List<String> names = new ArrayList<>(source.headers());
        names.addAll(source.files());
        for (String name : names) {
            writeUnpatchedFile(name, baseDirectory.resolve(name));
        }
        Map<String, String> patched = new TreeMap<>();
        for (Series.FileChange change : series.changes()) {
            if (names.contains(change.path())) {
                patched.put(change.path(), change.after());
            }
        }
        List<Path> files = source.files().stream().map(baseDirectory::resolve).toList();
        // The patched texts are known already, so the lambda that applies the patch just returns them.
        return SourceDesign.of(new SourceDesign.Request(files, baseDirectory, _ -> patched));
    }

    private void writeUnpatchedFile(String name, Path copy) throws IOException {
        Files.createDirectories(copy.resolveSibling("."));
        // series.base() holds only the files whose unpatched text differs from the user's tree.
        Overlay.Entry unpatched = series.base().files().get(name);
        if (unpatched == null && Files.exists(tree.resolve(name))) {
            Files.copy(tree.resolve(name), copy);
        } else if (unpatched != null && unpatched.kind() != Overlay.Kind.DELETED) {
            Files.writeString(copy, unpatched.text(), StandardCharsets.ISO_8859_1);
        }
    }

    /** The file may use any header of its architecture, and any that it names in an {@code #include}. */
    public List<String> changedHeadersWithStubs() {
        String code = textBeforeAndAfterSeries();
        // For arch/arm64/mm/contpte.c, this is arch/arm64/include/.
        String archHeaders = source.path().replaceFirst("^(arch/\\w+/).*", "$1include/");
        return series.changes().stream()
                .map(Series.FileChange::path)
                .filter(path -> !source.headers().contains(path))
                .filter(path -> path.startsWith(archHeaders) || hasIncludeOf(code, path))
                .toList();
    }

    private String textBeforeAndAfterSeries() {
        Path unpatched = baseDirectory.resolve(source.path());
        String before = Files.exists(unpatched) ? Directories.readLatin1(unpatched) : "";
        String after = series.changes().stream()
                .filter(change -> change.path().equals(source.path()))
                .map(Series.FileChange::after)
                .collect(Collectors.joining());
        return before + after;
    }

    private static boolean hasIncludeOf(String code, String headerPath) {
        return code.contains("<" + headerPath.replaceFirst("^include/", "") + ">");
    }
}
