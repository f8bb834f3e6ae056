package dev.pagetwin.checker.linux.build;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.target.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A private copy of the sources with its object directory. The caller holds its lock.
 *
 * <p>A build can run any command, and so can leave anything among its objects. While a series is built, the objects of
 * the base are set aside where it cannot see them, and it works on a copy.
 */
record Workspace(Path directory) {
    /** These objects reach the kernel through a link step of their own. */
    private static final Pattern LINKED_APART = Pattern.compile("/(vdso\\w*|pi|nvhe|libstub)/|version-timestamp");

    /** So many changed headers reach nearly every object. */
    private static final int MANY_HEADERS = 50;

    private static final FileTime LONG_AGO = FileTime.from(Instant.parse("2000-01-01T00:00:00Z"));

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
        return directory.resolve(Files.exists(baseObjects()) ? "series.log" : "base.log");
    }

    private Path baseObjects() {
        return directory.resolve("base-objects");
    }

    private boolean stamped(String name, String value) throws IOException {
        return StateFiles.read(directory.resolve(name)).equals(value);
    }

    private void stamp(String name, String value) throws IOException {
        StateFiles.write(directory.resolve(name), value);
    }

    /** Whether all objects of the base with this key are here. */
    boolean hasBuilt(String base) throws IOException {
        return stamped("base", base);
    }

    void built(String base) throws IOException {
        stamp("base", base);
    }

    /** Switches to the objects of the base. They are dropped if other build rules made them. */
    void useBaseObjects(String rules) throws IOException {
        stamp("base", "");
        stamp("lineage", "");
        sanitize();
        if (Files.exists(baseObjects())) {
            Directories.delete(objects());
            Files.move(baseObjects(), objects());
        }
        if (!stamped("rules", rules)) {
            Directories.delete(objects());
            stamp("rules", rules);
        }
    }

    /** Switches to the objects of a series: those of the last one if it has this lineage, else a copy of the base's. */
    void useSeriesObjects(String lineage, Snapshot base, String baseKey, BuildProgress progress) throws IOException {
        sanitize();
        if (stamped("lineage", lineage)) {
            return;
        }
        stamp("lineage", "");
        if (!Files.exists(baseObjects())) {
            Files.move(objects(), baseObjects());
        }
        Directories.delete(objects());
        if (hasBuilt(baseKey)) {
            // What the last series had changed is put back. The objects of the base are not out of date for that.
            sync(base, Set.of(), true, progress);
        }
        shell("cp -aT base-objects objects");
        stamp("lineage", lineage);
    }

    /**
     * Leaves only plain files and directories of a build, so that we follow no link of its making out of the sandbox.
     */
    void sanitize() {
        shell("for d in objects precompiled; do"
                + " if [ -d $d ]; then chmod -R u+rwX,ug-s $d; find $d ! -type d ! -type f -delete; fi; done");
    }

    private void shell(String script) {
        Subprocess.Result result =
                new Subprocess("sh", "-ec", script).in(directory).run(directory, Duration.ofMinutes(30));
        if (!result.succeeded()) {
            throw new SetupException(directory + ": " + result.errorLine());
        }
    }

    /**
     * Rewrites the files that differ, and returns their paths. Copies, since hard links would let the user's edits into
     * a running build. A file that joins or leaves {@code strict} is rewritten too, so that make compiles it again.
     */
    Set<String> sync(Snapshot snapshot, Set<String> strict, BuildProgress progress) throws IOException {
        return sync(snapshot, strict, false, progress);
    }

    private Set<String> sync(Snapshot snapshot, Set<String> strict, boolean backdate, BuildProgress progress)
            throws IOException {
        Path manifest = directory.resolve("manifest");
        Map<String, String> present = StateFiles.readMap(manifest);
        TreeMap<String, String> wanted = new TreeMap<>(snapshot.files());
        strict.forEach(path -> wanted.computeIfPresent(path, (key, digest) -> digest + " strict"));
        TreeSet<String> differing = new TreeSet<>();
        wanted.forEach((path, digest) -> {
            if (!digest.equals(present.get(path))) {
                differing.add(path);
            }
        });
        differing.forEach(path -> requireDistinct(path, wanted));
        present.keySet().stream().filter(path -> !wanted.containsKey(path)).forEach(differing::add);
        // If we are interrupted, the next run must not trust these files.
        differing.forEach(path -> present.put(path, "unknown"));
        StateFiles.writeMap(manifest, present);
        Files.createDirectories(source());
        Files.createDirectories(objects());
        for (String path : differing.descendingSet()) {
            if (source().resolve(path).toFile().exists() || !wanted.containsKey(path)) {
                Directories.delete(inside(path));
            }
        }
        Set<Path> directories = new HashSet<>();
        for (String path : differing) {
            progress.checkStop();
            if (wanted.containsKey(path)) {
                Path file = source().resolve(path).normalize();
                if (directories.add(Directories.parent(file))) {
                    Files.createDirectories(Directories.parent(inside(path)));
                }
                write(file, snapshot.read(path));
                if (backdate && !Files.isSymbolicLink(file)) {
                    Files.setLastModifiedTime(file, LONG_AGO);
                }
            }
        }
        StateFiles.writeMap(manifest, wanted);
        return differing;
    }

    /** Writing over a directory, or through a link, would change files behind the manifest's back. */
    private static void requireDistinct(String path, TreeMap<String, String> files) {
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

    private static void write(Path file, Overlay.Entry entry) throws IOException {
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

    /** Estimates the work that make has left, out of about {@code all}, from the dependencies that kbuild recorded. */
    int outdated(Set<String> rewritten, int all) throws IOException {
        List<String> headers = rewritten.stream()
                .filter(path -> path.endsWith(".h"))
                .map(path -> path.substring(path.lastIndexOf('/') + 1))
                .toList();
        if (headers.size() > MANY_HEADERS) {
            return all;
        }
        int built = 0;
        int stale = 0;
        for (Path file : Directories.files(objects())) {
            String path = objects().relativize(file).toString();
            if (path.endsWith(".o")) {
                String read = headers.isEmpty()
                        ? ""
                        : StateFiles.read(file.resolveSibling("." + Directories.name(file) + ".cmd"));
                built += BuildProgress.work(path);
                if (rewritten.contains(path.replaceFirst("o$", "c"))
                        || headers.stream().anyMatch(name -> read.contains("/" + name))) {
                    stale += BuildProgress.work(path);
                }
            }
        }
        return stale + (Files.exists(objects().resolve("vmlinux")) ? 0 : Math.max(0, all - built));
    }

    /** The sources that kbuild recorded for this kernel. Objects left by other versions do not count. */
    Set<String> inputs(Toolchain tools) throws IOException {
        Set<String> linked = linked(tools);
        String root = source() + "/";
        Set<String> lines = new HashSet<>();
        for (Path file : Directories.files(objects())) {
            String name = Directories.name(file);
            if (name.matches("\\..+\\.(o|s|lds)\\.cmd")) {
                String target = objects()
                        .relativize(file.resolveSibling(name.substring(1, name.lastIndexOf('.'))))
                        .toString();
                if (!target.endsWith(".o")
                        || linked.contains(target)
                        || LINKED_APART.matcher(target).find()) {
                    StateFiles.read(file).lines().skip(1).forEach(lines::add);
                }
            }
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
                Subprocess.Result result = tools.run(objects(), "ar", "t", archive);
                if (!result.succeeded()) {
                    throw new SetupException(objects().resolve(archive) + ": cannot be read, " + result.errorLine());
                }
                result.out()
                        .lines()
                        .forEach(
                                member -> linked.add(Path.of(member).normalize().toString()));
            }
        }
        return linked;
    }
}
