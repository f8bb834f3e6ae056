package dev.pagetwin.checker.linux.coverage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.csource.SourceFile;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The sources and config of the patched kernel. Files are read on demand. */
final class PatchedTree {
    private final Path root;
    private final List<String> inputs;
    private final Set<String> options;
    private final Map<String, String> texts = new HashMap<>();
    private final Map<String, SourceFile> parsed = new HashMap<>();
    private final Map<String, String> textsBefore = new HashMap<>();
    private final Map<String, SourceFile> parsedBefore = new HashMap<>();

    PatchedTree(Path root, Series series, Build build) {
        this.root = root;
        series.patched().files().forEach((path, entry) -> texts.put(path, entry.text()));
        series.changes().forEach(change -> texts.put(change.path(), change.after()));
        series.changes().forEach(change -> textsBefore.put(change.path(), change.before()));
        Set<String> changed =
                series.changes().stream().map(Series.FileChange::path).collect(Collectors.toSet());
        inputs = build.inputs().stream()
                .sorted()
                .sorted(Comparator.comparingInt(path -> changed.contains(path) ? 0 : path.contains("mm/") ? 1 : 2))
                .toList();
        options = read(build.config())
                .lines()
                .filter(line -> line.startsWith("CONFIG_") && !line.endsWith("=m"))
                .map(line -> line.split("=")[0])
                .collect(Collectors.toSet());
    }

    /** The compiled files: changed ones first, then memory management. */
    List<String> inputs() {
        return inputs;
    }

    Set<String> options() {
        return options;
    }

    /** Those that are off, and that the Makefiles of its directories name for a source file or for one of them. */
    List<String> optionsThatBuild(String path) {
        List<String> off = new ArrayList<>();
        String[] parts = path.replaceFirst("\\.[cS]$", ".o").split("/");
        String directory = "";
        for (int i = 0; i < parts.length; directory += parts[i++] + "/") {
            String entry = Pattern.quote(parts[i] + (i + 1 < parts.length ? "/" : ""));
            Pattern.compile("(?m)^\\S+-\\$\\((CONFIG_\\w+)\\)\\s*[:+]=(?:.*\\s)?" + entry + "(?!\\S)")
                    .matcher(textIfPresent(directory + "Makefile").replace("\\\n", " "))
                    .results()
                    .map(rule -> String.valueOf(rule.group(1)))
                    .findFirst()
                    .filter(option -> !options.contains(option))
                    .ifPresent(off::add);
        }
        return off;
    }

    SourceFile file(String path) {
        return parsed.computeIfAbsent(path, any -> SourceFile.of(path, text(path)));
    }

    List<SourceFile> mentioning(String name, int limit) {
        return inputs.stream()
                .filter(path -> text(path).contains(name) && SourceFile.isSource(path))
                .limit(limit)
                .map(this::file)
                .toList();
    }

    /** A changed file as it is without the series. */
    SourceFile before(String path) {
        return parsedBefore.computeIfAbsent(path, any -> SourceFile.of(path, textsBefore.getOrDefault(path, "")));
    }

    String textIfPresent(String path) {
        return texts.containsKey(path) || Files.isRegularFile(root.resolve(path)) ? text(path) : "";
    }

    String text(String path) {
        return texts.computeIfAbsent(path, any -> read(root.resolve(path)));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file, ISO_8859_1);
        } catch (IOException e) {
            throw Directories.failed(file, e);
        }
    }
}
