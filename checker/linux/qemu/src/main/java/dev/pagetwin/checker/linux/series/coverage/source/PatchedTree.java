package dev.pagetwin.checker.linux.series.coverage.source;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelCallGraph;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The sources, config and call graph of a kernel with a patch series applied, for the coverage report.
 *
 * <p>pagetwin never patches the user's tree on disk. So a file that the series changes, or that otherwise differs from
 * the disk, is taken from the {@link Series}. Any other file is read from that tree. Files are read and parsed on
 * demand, and cached by path.
 */
public final class PatchedTree {
    private final Path root;
    private final List<String> compiledPaths;
    private final Set<String> enabledOptions;
    private final Map<String, String> patchedTexts = new HashMap<>();
    private final Map<String, SourceFile> patchedFiles = new HashMap<>();
    private final Map<String, String> unpatchedTexts = new HashMap<>();
    private final Map<String, SourceFile> unpatchedFiles = new HashMap<>();
    private final Build build;
    private final Toolchain tools;
    private @Nullable KernelCallGraph callGraph;

    /** {@code root} is the user's tree, and {@code build} is the patched kernel. */
    public PatchedTree(Path root, Series series, Build build, Toolchain tools) {
        this.build = build;
        this.tools = tools;
        this.root = root;
        // First the files in which the patched kernel differs from the tree on disk, then the files that the series
        // changes.
        series.patched().files().forEach((path, entry) -> patchedTexts.put(path, entry.text()));
        series.changes().forEach(change -> patchedTexts.put(change.path(), change.after()));
        series.changes().forEach(change -> unpatchedTexts.put(change.path(), change.before()));
        Set<String> changed =
                series.changes().stream().map(Series.FileChange::path).collect(Collectors.toSet());
        // Sort by rank. The sort is stable, so files of the same rank stay in alphabetical order.
        compiledPaths = build.inputs().stream()
                .sorted()
                .sorted(Comparator.comparingInt(path -> searchRank(path, changed)))
                .toList();
        // A line of the config is CONFIG_NAME=value. Options that are built as modules count as not set.
        enabledOptions = Directories.readLatin1(build.config())
                .lines()
                .filter(line -> line.startsWith("CONFIG_") && !line.endsWith("=m"))
                .map(line -> line.split("=")[0])
                .collect(Collectors.toSet());
    }

    /**
     * Returns a file's rank in {@link #filesMentioning}, which stops after a few matches. Changed files are searched
     * first, then the files of memory management, and then the rest.
     */
    private static int searchRank(String path, Set<String> changed) {
        if (changed.contains(path)) {
            return 0;
        }
        return path.contains("mm/") ? 1 : 2;
    }

    /** The sources and headers that the build has read: changed ones first, then memory management. */
    public List<String> compiledPaths() {
        return compiledPaths;
    }

    /** The config options that are set, apart from modules. */
    public Set<String> enabledOptions() {
        return enabledOptions;
    }

    /** Returns the kernel's call graph, which is decoded on the first call. */
    public KernelCallGraph callGraph() {
        KernelCallGraph known = callGraph;
        if (known == null) {
            known = KernelCallGraph.of(build, tools);
            callGraph = known;
        }
        return known;
    }

    /** Returns a file with the series applied, parsed. */
    public SourceFile patchedFile(String path) {
        return patchedFiles.computeIfAbsent(path, _ -> SourceFile.of(path, text(path)));
    }

    /** Returns the C function that contains a line of a patched file, if there is one. */
    public Optional<SourceFunction> functionAt(String path, int line) {
        return SourceFile.isSource(path) ? patchedFile(path).functionAt(line) : Optional.empty();
    }

    /** Returns the first {@code limit} compiled C, header and assembly files whose text contains a name. */
    public List<SourceFile> filesMentioning(String name, int limit) {
        return compiledPaths.stream()
                .filter(path -> text(path).contains(name) && SourceFile.isSource(path))
                .limit(limit)
                .map(this::patchedFile)
                .toList();
    }

    /** Returns a file that the series changes, as it was before the series, parsed. */
    public SourceFile unpatchedFile(String path) {
        return unpatchedFiles.computeIfAbsent(path, _ -> SourceFile.of(path, unpatchedTexts.getOrDefault(path, "")));
    }

    /** Returns the text of a patched file, or the empty string if there is no such file. */
    public String textIfPresent(String path) {
        return patchedTexts.containsKey(path) || Files.isRegularFile(root.resolve(path)) ? text(path) : "";
    }

    /** Returns the text of a patched file. */
    public String text(String path) {
        return patchedTexts.computeIfAbsent(path, _ -> Directories.readLatin1(root.resolve(path)));
    }
}
