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

/**
 * Reads what the last kernel build has recorded in the workspace, the directory in which kernels are built. It tells
 * which targets belong to the kernel, which warnings they gave, and which sources they read.
 *
 * <p>A <em>target</em> is a file that make produces, named relative to make's output directory. For the target {@code
 * mm/rmap.o}, kbuild keeps the command and the dependencies in {@code mm/.rmap.o.cmd}; see {@link KbuildTarget}.
 */
record BuildRecords(Workspace workspace) {
    /** The objects that are in the kernel although {@link #linkedObjects} lacks them, as they are linked separately. */
    private static final Pattern LINKED_APART =
            Pattern.compile("/(vdso\\w*|pi|nvhe|libstub)/|\\.nvhe\\.o|version-timestamp");

    /** The name of the .cmd file of an object, an assembly file or a linker script. */
    private static final Pattern COMPILER_COMMAND_FILE = Pattern.compile("\\..+\\.(o|s|lds)\\.cmd");

    /**
     * Returns the targets that were compiled for the last kernel. Objects that are left over from earlier kernels are
     * omitted, unless they match {@link #LINKED_APART}: they still have a .cmd file, but are no longer linked.
     */
    List<String> targets(Toolchain tools) {
        Set<String> linked = linkedObjects(tools);
        List<String> targets = new ArrayList<>();
        for (Path file : Directories.filesBelow(workspace.objects())) {
            if (COMPILER_COMMAND_FILE.matcher(Directories.name(file)).matches()) {
                KbuildTarget owner = KbuildTarget.owning(file);
                String target = workspace.objects().relativize(owner.file()).toString();
                boolean isLinked =
                        linked.contains(target) || LINKED_APART.matcher(target).find();
                // A target that is not an object is a generated file, such as a linker script. The archives cannot tell
                // us whether it is still in use, so it is always included.
                if (isLinked || !target.endsWith(".o")) {
                    targets.add(target);
                }
            }
        }
        return targets;
    }

    /**
     * Returns the compiler's distinct warnings for these targets, in the one-line form of {@link Warning#toCacheLine}.
     */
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

    /**
     * Returns the sources and headers of these targets. Reading all .cmd files is slow, so the result is cached for
     * each top-level directory, such as {@code mm}, until a .cmd file below that directory changes.
     */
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

    /** Returns a digest that changes if one of these files is added, removed or rewritten. */
    private static String digestOfNamesAndTimes(List<Path> files) {
        return Digest.of(files.stream()
                .map(file -> file + " " + file.toFile().lastModified())
                .collect(Collectors.joining()));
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
