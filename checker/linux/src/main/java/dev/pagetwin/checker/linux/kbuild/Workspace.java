package dev.pagetwin.checker.linux.kbuild;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.kbuild.ObjectSet.State;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.setup.Toolchain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A private copy of the sources, with sets of objects that take turns in one object directory. The caller holds its
 * lock.
 *
 * <p>The base is trusted: it has a set for each config, and kbuild decides what another base makes out of date. A
 * series can run any command, so it works on a copy, and cannot see the other sets.
 */
record Workspace(BuildCache cache, Path directory) {
    /** These objects reach the kernel through a link step of their own. */
    private static final Pattern LINKED_APART = Pattern.compile("/(vdso\\w*|pi|nvhe|libstub)/|version-timestamp");

    private static final Pattern RECORD = Pattern.compile("\\..+\\.(o|s|lds)\\.cmd");
    private static final int MOST_CONFIGS = 4;

    /** The time of the sources in a new set, in microseconds. It is the same for all, so that switching is cheap. */
    private static final long LONG_AGO = 1_000_000_000_000_000L;

    Path source() {
        return directory.resolve("source");
    }

    Path objects() {
        return directory.resolve("objects");
    }

    Path precompiled() {
        return directory.resolve("precompiled");
    }

    Path fragment() {
        return directory.resolve("fragment");
    }

    /** The output of the last make. */
    Path log() {
        return directory.resolve("make.log");
    }

    private ObjectSet set(String name) {
        return new ObjectSet(directory.resolve("sets").resolve(name));
    }

    /** The set of a base. {@code builder} is a digest of the tools, and {@code request} the input of Kconfig. */
    ObjectSet base(String builder, String request) {
        return set("base-" + builder + "-" + Digest.of(request));
    }

    /** The set that is in {@link #objects}. */
    ObjectSet active() throws IOException {
        return set(StateFiles.read(directory.resolve("active")));
    }

    /** Switches to the objects of a base. A new config starts from a copy of the most similar one. */
    void useBase(String builder, String request) throws IOException {
        park();
        set("series").set(State.LINEAGE, "");
        ObjectSet own = base(builder, request);
        List<Path> others = Directories.directories(directory.resolve("sets")).stream()
                .filter(one -> Directories.name(one).startsWith("base-"))
                .sorted(Comparator.comparingLong((Path one) -> -one.toFile().lastModified()))
                .toList();
        if (!Files.exists(own.directory())) {
            ObjectSet nearest = own;
            long least = Long.MAX_VALUE;
            for (Path other : others) {
                long distance = distance(request, new ObjectSet(other).get(State.REQUEST));
                if (Directories.name(other).contains(builder) && distance < least) {
                    nearest = new ObjectSet(other);
                    least = distance;
                }
            }
            copy(nearest, own);
            for (int i = MOST_CONFIGS - 1; i < others.size(); i++) {
                cache.discard(others.get(i));
            }
        }
        own.set(State.REQUEST, request);
        activate(own);
    }

    /** The number of lines that only one of the texts has. */
    private static long distance(String one, String other) {
        return 2 * (one + other).lines().distinct().count()
                - (one + other).lines().count();
    }

    /**
     * Switches to the objects of a series. Those of the last one serve if it has this lineage, unless it changed only
     * other files: the base has their objects ready.
     */
    void useSeries(ObjectSet base, String lineage, Set<String> changed) throws IOException {
        park();
        ObjectSet series = set("series");
        if (!series.get(State.LINEAGE).equals(lineage)
                || series.get(State.CHANGED).lines().noneMatch(changed::contains)) {
            copy(base, series);
            series.set(State.LINEAGE, lineage);
        }
        series.set(State.CHANGED, String.join("\n", changed));
        activate(series);
    }

    /** Switches to a new copy of the base's objects, from which no kernel will be taken. */
    void useScratch(ObjectSet base) throws IOException {
        park();
        copy(base, set("scratch"));
        activate(set("scratch"));
    }

    private void park() throws IOException {
        // The last build may have been killed.
        sanitize();
        if (Files.exists(objects())) {
            Files.move(objects(), active().objects());
        }
    }

    private void activate(ObjectSet set) throws IOException {
        StateFiles.write(directory.resolve("active"), Directories.name(set.directory()));
        Files.move(Files.createDirectories(set.objects()), objects());
    }

    private void copy(ObjectSet from, ObjectSet to) throws IOException {
        if (!Files.exists(to.objects())) {
            cache.resized(directory);
        }
        cache.discard(to.directory());
        if (Files.exists(from.directory())) {
            shell("rm -rf copy; cp -aT --reflink=auto " + from.directory() + " copy; mv -T copy " + to.directory());
        }
    }

    /**
     * Leaves only plain files and directories of a build, so that we follow no link of its making out of the sandbox.
     */
    void sanitize() {
        shell("for d in objects precompiled; do"
                + " if [ -d $d ]; then chmod -R u+rwX,ug-s $d; find $d ! -type d ! -type f -delete; fi; done");
    }

    private void shell(String script) {
        new Subprocess("sh", "-ec", script)
                .in(directory)
                .run(directory, Duration.ofMinutes(30))
                .orThrow(directory + ": ");
    }

    /**
     * Makes the sources those of a version, and returns the paths that differ from what the active set last saw. These
     * get the present time, and all others the time that they had then, so make sees a tree of the set's own. A file
     * that joins or leaves {@code strict} differs too.
     */
    Set<String> sync(Snapshot snapshot, Set<String> strict, BuildProgress progress) throws IOException {
        ObjectSet set = active();
        Map<String, String> stamps = StateFiles.readMap(set.file(State.MANIFEST));
        // Also writes the file whose time is the file system's idea of now, which lags behind the clock.
        set.set(State.BUILT, "");
        long now = stamps.isEmpty()
                ? LONG_AGO
                : Files.getLastModifiedTime(set.file(State.BUILT)).to(TimeUnit.MICROSECONDS);
        Map<String, String> wanted = new HashMap<>(2 * stamps.size());
        Set<String> edited = new TreeSet<>();
        snapshot.files().forEach((path, digest) -> {
            String content = digest + (strict.contains(path) ? "+" : " ");
            String stamp = stamps.remove(path);
            if (stamp == null || !stamp.startsWith(content)) {
                edited.add(path);
                stamp = content + " " + now;
            }
            wanted.put(path, stamp);
        });
        edited.addAll(stamps.keySet());
        StateFiles.writeMap(set.file(State.MANIFEST), wanted);
        rewrite(snapshot, wanted, progress);
        return edited;
    }

    /** Copies, since hard links would let the user's edits into a running build. */
    private void rewrite(Snapshot snapshot, Map<String, String> wanted, BuildProgress progress) throws IOException {
        Path manifest = directory.resolve("manifest");
        Map<String, String> present = StateFiles.readMap(manifest);
        TreeSet<String> differing = new TreeSet<>();
        for (Map.Entry<String, String> file : wanted.entrySet()) {
            if (!file.getValue().equals(present.remove(file.getKey()))) {
                requireDistinct(file.getKey(), snapshot.files());
                differing.add(file.getKey());
            }
        }
        differing.addAll(present.keySet());
        // If we are interrupted, the next run must not trust these files. Of two entries, the later one counts.
        String unknown = differing.stream().map(path -> path + "\0unknown\0").collect(Collectors.joining());
        StateFiles.write(manifest, StateFiles.read(manifest) + unknown);
        Files.createDirectories(source());
        for (String path : differing.descendingSet()) {
            if (source().resolve(path).toFile().exists() || !wanted.containsKey(path)) {
                Directories.delete(inside(path));
            }
        }
        Set<Path> directories = new HashSet<>();
        for (String path : differing) {
            progress.checkStop();
            String stamp = wanted.get(path);
            if (stamp != null) {
                Path file = source().resolve(path).normalize();
                if (directories.add(Directories.parent(file))) {
                    Files.createDirectories(Directories.parent(inside(path)));
                }
                write(file, snapshot.read(path));
                if (!Files.isSymbolicLink(file)) {
                    long time = Long.parseLong(stamp.substring(stamp.lastIndexOf(' ') + 1));
                    Files.setLastModifiedTime(file, FileTime.from(time, TimeUnit.MICROSECONDS));
                }
            }
        }
        StateFiles.write(manifest, active().get(State.MANIFEST));
    }

    /** Writing over a directory, or through a link, would change files behind the manifest's back. */
    private static void requireDistinct(String path, SortedMap<String, String> files) {
        boolean clashes =
                !files.subMap(path + "/", path + "/" + Character.MAX_VALUE).isEmpty();
        for (int slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
            clashes |= files.containsKey(path.substring(0, slash));
        }
        if (clashes) {
            throw new BadInput(path + ": found one name for a file and a directory, expected only one of them");
        }
    }

    private Path inside(String path) throws IOException {
        Path file = source().resolve(path).normalize();
        if (!Directories.parent(file).toFile().getCanonicalFile().toPath().startsWith(source())) {
            throw new BadInput(path + ": found a path that leaves the tree, expected one within it");
        }
        return file;
    }

    static void write(Path file, Overlay.Entry entry) throws IOException {
        // A dangling link may still be here.
        Files.deleteIfExists(file);
        if (entry.kind() == Overlay.Kind.SYMLINK) {
            Files.createSymbolicLink(file, Path.of(entry.text()));
            return;
        }
        Files.write(file, entry.text().getBytes(ISO_8859_1));
        if (entry.kind() == Overlay.Kind.EXECUTABLE) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    /** What kbuild has compiled for this kernel, relative to {@link #objects}. Leftovers of others do not count. */
    List<String> targets(Toolchain tools) {
        Set<String> linked = linked(tools);
        List<String> targets = new ArrayList<>();
        for (Path file : Directories.files(objects())) {
            String name = Directories.name(file);
            if (RECORD.matcher(name).matches()) {
                String target = objects()
                        .relativize(file.resolveSibling(name.substring(1, name.lastIndexOf('.'))))
                        .toString();
                if (!target.endsWith(".o")
                        || linked.contains(target)
                        || LINKED_APART.matcher(target).find()) {
                    targets.add(target);
                }
            }
        }
        return targets;
    }

    /** The compiler's warnings for these targets, as {@link Warning#line}s. */
    List<String> warnings(List<String> targets) throws IOException {
        Map<String, String> lines = new LinkedHashMap<>();
        for (String target : targets) {
            String output =
                    StateFiles.read(objects().resolve(target + ".warnings")).replace(source() + "/", "");
            Warning.in(target, output).forEach(warning -> lines.putIfAbsent(warning.text(), warning.line()));
        }
        return List.copyOf(lines.values());
    }

    /** The sources that kbuild recorded for these targets. Only the top directories with new records are read. */
    Set<String> inputs(List<String> targets) throws IOException {
        Map<String, List<Path>> records = new HashMap<>();
        for (String target : targets) {
            Path file = objects().resolve(target);
            records.computeIfAbsent(target.split("/")[0], top -> new ArrayList<>())
                    .add(file.resolveSibling("." + Directories.name(file) + ".cmd"));
        }
        Map<String, String> known = StateFiles.readMap(active().file(State.INPUTS));
        Map<String, String> current = new HashMap<>();
        for (List<Path> files : records.values()) {
            String key = Digest.of(files.stream()
                    .map(file -> file + " " + file.toFile().lastModified())
                    .collect(Collectors.joining()));
            String inputs = known.get(key);
            current.put(key, inputs == null ? String.join("\n", sourcesIn(files)) : inputs);
        }
        StateFiles.writeMap(active().file(State.INPUTS), current);
        return new TreeSet<>(current.values().stream().flatMap(String::lines).toList());
    }

    private Set<String> sourcesIn(List<Path> records) throws IOException {
        String root = source() + "/";
        Set<String> lines = new HashSet<>();
        for (Path file : records) {
            StateFiles.read(file).lines().skip(1).forEach(lines::add);
        }
        Set<String> inputs = new TreeSet<>();
        for (String line : lines) {
            for (String word : line.split(" ")) {
                if (word.startsWith(root) && Path.of(word).normalize().startsWith(source())) {
                    inputs.add(source().relativize(Path.of(word).normalize()).toString());
                }
            }
        }
        return inputs;
    }

    private Set<String> linked(Toolchain tools) {
        Set<String> linked = new HashSet<>();
        for (String archive : List.of("vmlinux.a", "lib/lib.a", "arch/arm64/lib/lib.a")) {
            if (archive.equals("vmlinux.a") || Files.exists(objects().resolve(archive))) {
                tools.run(objects(), "ar", "t", archive)
                        .orThrow(objects().resolve(archive) + ": cannot be read, ")
                        .lines()
                        .forEach(
                                member -> linked.add(Path.of(member).normalize().toString()));
            }
        }
        return linked;
    }
}
