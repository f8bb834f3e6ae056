package dev.pagetwin.checker.linux.series.coverage;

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
 * The sources, config and call graph of the patched kernel. The user's tree is never patched on disk, so the files that
 * differ from it come from the {@link Series}.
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

    public PatchedTree(Path root, Series series, Build build, Toolchain tools) {
        this.build = build;
        this.tools = tools;
        this.root = root;
        series.patched().files().forEach((path, entry) -> patchedTexts.put(path, entry.text()));
        series.changes().forEach(change -> patchedTexts.put(change.path(), change.after()));
        series.changes().forEach(change -> unpatchedTexts.put(change.path(), change.before()));
        Set<String> changed =
                series.changes().stream().map(Series.FileChange::path).collect(Collectors.toSet());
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

    /** {@link #filesMentioning} stops after a few matches, so changed files come first, and then those of mm. */
    private static int searchRank(String path, Set<String> changed) {
        if (changed.contains(path)) {
            return 0;
        }
        return path.contains("mm/") ? 1 : 2;
    }

    public List<String> compiledPaths() {
        return compiledPaths;
    }

    public Set<String> enabledOptions() {
        return enabledOptions;
    }

    public KernelCallGraph callGraph() {
        KernelCallGraph known = callGraph;
        if (known == null) {
            known = KernelCallGraph.of(build, tools);
            callGraph = known;
        }
        return known;
    }

    public SourceFile patchedFile(String path) {
        return patchedFiles.computeIfAbsent(path, _ -> SourceFile.of(path, text(path)));
    }

    public Optional<SourceFunction> functionAt(String path, int line) {
        return SourceFile.isSource(path) ? patchedFile(path).functionAt(line) : Optional.empty();
    }

    public List<SourceFile> filesMentioning(String name, int limit) {
        return compiledPaths.stream()
                .filter(path -> text(path).contains(name) && SourceFile.isSource(path))
                .limit(limit)
                .map(this::patchedFile)
                .toList();
    }

    public SourceFile unpatchedFile(String path) {
        return unpatchedFiles.computeIfAbsent(path, _ -> SourceFile.of(path, unpatchedTexts.getOrDefault(path, "")));
    }

    public String textIfPresent(String path) {
        return patchedTexts.containsKey(path) || Files.isRegularFile(root.resolve(path)) ? text(path) : "";
    }

    public String text(String path) {
        return patchedTexts.computeIfAbsent(path, _ -> Directories.readLatin1(root.resolve(path)));
    }
}
