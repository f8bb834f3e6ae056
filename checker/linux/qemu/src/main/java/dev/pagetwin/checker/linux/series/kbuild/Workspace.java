package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A private copy of the sources, with sets of objects that take turns in one object directory. The caller holds its
 * lock.
 *
 * <p>The base is trusted: it has a set for each config, and kbuild decides what another base makes out of date. A
 * series can run any command, so it works on a copy, and cannot see the other sets.
 */
record Workspace(BuildCache cache, Path directory) {

    private static final int MAX_CONFIGS = 4;

    Path source() {
        return directory.resolve("source");
    }

    Path objects() {
        return directory.resolve("objects");
    }

    Path config() {
        return objects().resolve(".config");
    }

    /** The sub-makes that the script sub-make has recorded. They are valid until the next whole make. */
    Path recordedSteps() {
        return objects().resolve(".steps");
    }

    WriterLock writerLock() {
        return new WriterLock(directory.resolve("writers"));
    }

    Path precompiled() {
        return directory.resolve("precompiled");
    }

    /** The base's sources after the preprocessor, as far as a change to a header has needed them. */
    Path preprocessed() {
        return directory.resolve("preprocessed");
    }

    /** The options that are requested from Kconfig. */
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

    /** The set that {@link HeaderObjects} makes. */
    ObjectSet headerSet() {
        return set("headers");
    }

    /** The set that is in {@link #objects}. */
    ObjectSet active() throws IOException {
        return set(StateFiles.read(directory.resolve("active")));
    }

    /** Switches to the objects of a base. A new config starts from a copy of the most similar config's objects. */
    void useBase(String builder, String request) throws IOException {
        park();
        set("series").set(State.LINEAGE, "");
        ObjectSet wanted = base(builder, request);
        if (!Files.exists(wanted.directory())) {
            List<ObjectSet> existing = baseSetsNewestFirst();
            copy(mostSimilar(existing, builder, request).orElse(wanted), wanted);
            for (int i = MAX_CONFIGS - 1; i < existing.size(); i++) {
                cache.discard(existing.get(i).directory());
            }
        }
        wanted.set(State.REQUEST, request);
        activate(wanted);
    }

    private List<ObjectSet> baseSetsNewestFirst() {
        return Directories.directories(directory.resolve("sets")).stream()
                .filter(set -> Directories.name(set).startsWith("base-"))
                .sorted(Comparator.comparingLong((Path set) -> -set.toFile().lastModified()))
                .map(ObjectSet::new)
                .toList();
    }

    /** Among the sets that the same tools have built, returns the one whose config request differs least. */
    private static Optional<ObjectSet> mostSimilar(List<ObjectSet> sets, String builder, String request)
            throws IOException {
        Optional<ObjectSet> nearest = Optional.empty();
        long leastDistance = Long.MAX_VALUE;
        for (ObjectSet set : sets) {
            long distance = distance(request, set.get(State.REQUEST));
            if (Directories.name(set.directory()).contains(builder) && distance < leastDistance) {
                nearest = Optional.of(set);
                leastDistance = distance;
            }
        }
        return nearest;
    }

    /** The number of lines that only one of the texts has. */
    private static long distance(String first, String second) {
        return 2 * (first + second).lines().distinct().count()
                - (first + second).lines().count();
    }

    /**
     * Switches to the objects of a series. The previous series' objects are reused if it had the same lineage and
     * changed some of the same files. Otherwise a new copy of the base's objects leaves less to compile.
     */
    void useSeries(ObjectSet base, String lineage, Set<String> changed) throws IOException {
        park();
        ObjectSet series = set("series");
        List<String> changedBefore = series.get(State.CHANGED).lines().toList();
        // A file that is changed back would be compiled, where a new copy may reuse its object.
        boolean dependsOnHistory = !base.get(State.REUSED).isEmpty() && !changed.containsAll(changedBefore);
        if (!series.get(State.LINEAGE).equals(lineage)
                || changedBefore.stream().noneMatch(changed::contains)
                || dependsOnHistory) {
            copy(base, series);
            series.set(State.LINEAGE, lineage);
        }
        series.set(State.CHANGED, String.join("\n", changed));
        activate(series);
    }

    /** Switches to a new copy of the base's objects, from which no kernel will be taken. */
    void useScratch(ObjectSet base) throws IOException {
        useCopy(base, set("scratch"));
    }

    /** Replaces a set by a copy of another, and switches to it. */
    void useCopy(ObjectSet original, ObjectSet set) throws IOException {
        park();
        copy(original, set);
        activate(set);
    }

    /** Moves the active objects back into their set's directory. */
    private void park() throws IOException {
        // The last build may have been killed.
        sanitize();
        if (Files.exists(objects())) {
            Files.move(objects(), active().objects());
        }
    }

    /** Moves a set's objects to where make runs, and repairs any damage among them. */
    private void activate(ObjectSet set) throws IOException {
        StateFiles.write(directory.resolve("active"), Directories.name(set.directory()));
        Files.move(Files.createDirectories(set.objects()), objects());
        new BuildRecovery(this).repair();
    }

    /** Replaces a set by a copy of another, or by nothing if that does not exist. The copy appears atomically. */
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
    void sanitize() throws IOException {
        shell("for d in objects precompiled; do"
                + " if [ -d $d ]; then chmod -R u+rwX,ug-s $d; find $d ! -type d ! -type f -delete; fi; done");
    }

    private void shell(String script) throws IOException {
        List<String> command = new ArrayList<>(writerLock().commandPrefix());
        command.addAll(List.of("sh", "-ec", script));
        new Subprocess(command)
                .in(directory)
                .run(directory, Duration.ofMinutes(30))
                .orThrow(directory + ": ");
        writerLock().release();
    }
}
