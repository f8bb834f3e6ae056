package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads the targets, warnings and inputs of the last build in a workspace. */
record BuildRecords(Workspace workspace) {
    /** The objects that are in the kernel although {@link #linkedObjects} lacks them, as they are linked separately. */
    private static final Pattern LINKED_APART =
            Pattern.compile("/(vdso\\w*|pi|nvhe|libstub)/|\\.nvhe\\.o|version-timestamp");

    private static final Pattern COMPILER_COMMAND_FILE = Pattern.compile("\\..+\\.(o|s|lds)\\.cmd");

    /** Omits objects left over from earlier kernels: they still have a .cmd file, but are no longer linked. */
    List<String> targets(Toolchain tools) {
        Set<String> linked = linkedObjects(tools);
        List<String> targets = new ArrayList<>();
        for (Path file : Directories.filesBelow(workspace.objects())) {
            if (COMPILER_COMMAND_FILE.matcher(Directories.name(file)).matches()) {
                KbuildTarget owner = KbuildTarget.owning(file);
                String target = workspace.objects().relativize(owner.file()).toString();
                boolean isLinked =
                        linked.contains(target) || LINKED_APART.matcher(target).find();
                // The archives cannot tell whether a generated file, such as a linker script, is still in use.
                if (isLinked || !target.endsWith(".o")) {
                    targets.add(target);
                }
            }
        }
        return targets;
    }

    List<String> warnings(List<String> targets) throws IOException {
        // A warning in a header appears for many targets. Keep the first.
        Map<String, String> cacheLineByWarningText = new LinkedHashMap<>();
        for (String target : targets) {
            String output = StateFiles.read(resolve(target).warningsFile()).replace(workspace.source() + "/", "");
            for (Warning warning : Warning.parseAll(target, output)) {
                cacheLineByWarningText.putIfAbsent(warning.text(), warning.toCacheLine());
            }
        }
        return List.copyOf(cacheLineByWarningText.values());
    }

    /** Reading all .cmd files is slow, so the result is cached for each top-level directory. */
    Set<String> inputs(List<String> targets) throws IOException {
        Collection<List<Path>> groups = commandFilesByTopDirectory(targets).values();
        // The cache maps the digest of a group of .cmd files to the sources that they list, one on each line.
        Path cacheFile = workspace.activeSet().file(ObjectSet.State.INPUTS);
        Map<String, String> oldCache = StateFiles.readMap(cacheFile);
        Map<String, String> newCache = new HashMap<>();
        for (List<Path> commandFiles : groups) {
            String digest = digestOfNamesAndTimes(commandFiles);
            String sourceLines = oldCache.get(digest);
            if (sourceLines == null) {
                sourceLines = String.join("\n", sourcesIn(commandFiles));
            }
            newCache.put(digest, sourceLines);
        }
        StateFiles.writeMap(cacheFile, newCache);
        return new TreeSet<>(newCache.values().stream().flatMap(String::lines).toList());
    }

    private Map<String, List<Path>> commandFilesByTopDirectory(List<String> targets) {
        Map<String, List<Path>> byTopDirectory = new HashMap<>();
        for (String target : targets) {
            byTopDirectory
                    .computeIfAbsent(target.split("/")[0], _ -> new ArrayList<>())
                    .add(resolve(target).commandFile());
        }
        return byTopDirectory;
    }

    private static String digestOfNamesAndTimes(List<Path> files) {
        return Digest.of(files.stream()
                .map(file -> file + " " + file.toFile().lastModified())
                .collect(Collectors.joining()));
    }

    private KbuildTarget resolve(String target) {
        return new KbuildTarget(workspace.objects().resolve(target));
    }

    private Set<String> sourcesIn(List<Path> commandFiles) throws IOException {
        Set<String> dependencyLines = new HashSet<>();
        for (Path file : commandFiles) {
            // The first line is the command.
            StateFiles.read(file).lines().skip(1).forEach(dependencyLines::add);
        }
        Path root = workspace.source();
        String prefix = root + "/";
        Set<String> sources = new TreeSet<>();
        for (String line : dependencyLines) {
            for (String word : line.split(" ")) {
                if (word.startsWith(prefix) && Path.of(word).normalize().startsWith(root)) {
                    sources.add(root.relativize(Path.of(word).normalize()).toString());
                }
            }
        }
        return sources;
    }

    private Set<String> linkedObjects(Toolchain tools) {
        Set<String> linked = new HashSet<>();
        for (String archive : List.of("vmlinux.a", "lib/lib.a", "arch/arm64/lib/lib.a")) {
            Path file = workspace.objects().resolve(archive);
            // The two libraries are optional. A missing vmlinux.a is an error, which ar reports.
            if (archive.equals("vmlinux.a") || Files.exists(file)) {
                String members =
                        tools.run(workspace.objects(), "ar", "t", archive).outputOrThrow(file + ": cannot be read, ");
                members.lines()
                        .forEach(
                                member -> linked.add(Path.of(member).normalize().toString()));
            }
        }
        return linked;
    }
}
