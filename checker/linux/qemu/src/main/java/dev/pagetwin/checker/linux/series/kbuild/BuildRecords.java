package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.files.KbuildTarget;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads what a build has recorded about the object files that are currently in the workspace: which targets belong to
 * the kernel, which warnings they gave, and which sources they read. kbuild keeps a target's command and dependencies
 * in a {@code .cmd} file beside it; see {@link KbuildTarget}. Targets are paths relative to the object directory.
 */
record BuildRecords(Workspace workspace) {
    /** The objects that are part of the kernel but in no archive, because they have a link step of their own. */
    private static final Pattern LINKED_APART =
            Pattern.compile("/(vdso\\w*|pi|nvhe|libstub)/|\\.nvhe\\.o|version-timestamp");

    /** The name of the .cmd file of an object, an assembly file or a linker script. */
    private static final Pattern COMPILER_COMMAND_FILE = Pattern.compile("\\..+\\.(o|s|lds)\\.cmd");

    /** Returns the targets that were compiled for the last kernel, without the leftovers of earlier kernels. */
    List<String> targets(Toolchain tools) {
        Set<String> linked = linkedObjects(tools);
        List<String> targets = new ArrayList<>();
        for (Path file : Directories.filesBelow(workspace.objects())) {
            if (COMPILER_COMMAND_FILE.matcher(Directories.name(file)).matches()) {
                String target = workspace
                        .objects()
                        .relativize(KbuildTarget.owning(file).file())
                        .toString();
                boolean isLinked =
                        linked.contains(target) || LINKED_APART.matcher(target).find();
                // A target that is not an object is a generated file, such as a linker script. It is never a member of
                // an archive, so it is always kept.
                if (isLinked || !target.endsWith(".o")) {
                    targets.add(target);
                }
            }
        }
        return targets;
    }

    /** Returns the compiler's distinct warnings for these targets, each as a {@link Warning#toCacheLine}. */
    List<String> warnings(List<String> targets) throws IOException {
        Map<String, String> lineByText = new LinkedHashMap<>();
        for (String target : targets) {
            String output = StateFiles.read(resolve(target).warningsFile()).replace(workspace.source() + "/", "");
            Warning.parseAll(target, output)
                    .forEach(warning -> lineByText.putIfAbsent(warning.text(), warning.toCacheLine()));
        }
        return List.copyOf(lineByText.values());
    }

    /**
     * Returns the sources and headers of these targets. The answer for each top directory is cached until a .cmd file
     * below it changes.
     */
    Set<String> inputs(List<String> targets) throws IOException {
        Map<String, List<Path>> byTopDirectory = new HashMap<>();
        for (String target : targets) {
            byTopDirectory
                    .computeIfAbsent(target.split("/")[0], top -> new ArrayList<>())
                    .add(resolve(target).commandFile());
        }
        Path cacheFile = workspace.activeSet().file(ObjectSet.State.INPUTS);
        Map<String, String> cached = StateFiles.readMap(cacheFile);
        Map<String, String> current = new HashMap<>();
        for (List<Path> commandFiles : byTopDirectory.values()) {
            // The key covers the paths and times of one top directory's .cmd files.
            String key = Digest.of(commandFiles.stream()
                    .map(file -> file + " " + file.toFile().lastModified())
                    .collect(Collectors.joining()));
            String inputs = cached.get(key);
            current.put(key, inputs == null ? String.join("\n", sourcesIn(commandFiles)) : inputs);
        }
        StateFiles.writeMap(cacheFile, current);
        return new TreeSet<>(current.values().stream().flatMap(String::lines).toList());
    }

    private KbuildTarget resolve(String target) {
        return new KbuildTarget(workspace.objects().resolve(target));
    }

    /** Returns the files of the tree that these .cmd files list as dependencies. */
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

    /** Returns the members of the archives from which vmlinux is linked. */
    private Set<String> linkedObjects(Toolchain tools) {
        Set<String> linked = new HashSet<>();
        for (String archive : List.of("vmlinux.a", "lib/lib.a", "arch/arm64/lib/lib.a")) {
            Path file = workspace.objects().resolve(archive);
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
