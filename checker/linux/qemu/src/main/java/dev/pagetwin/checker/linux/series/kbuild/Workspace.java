package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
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
 * The directory in which the kernels of one Linux release are built, with and without a patch series. The tree without
 * the series is called the <em>base</em>. The caller must hold the workspace's lock.
 *
 * <p>A workspace keeps several {@link ObjectSet}s, each with the object files of one build. One set at a time is
 * <em>active</em>: its files are moved to {@code objects/}, so that all sets are built under the same path.
 *
 * <pre>
 * source/      a private copy of the sources (see SourceCopy)
 * objects/     make's output directory, with the objects of the active set
 * active       the name of that set
 * sets/NAME/   the bookkeeping files of each set, and its objects while it is not active
 * </pre>
 *
 * <p>The sets are:
 *
 * <ul>
 *   <li>{@code base-*}, one for each config. The base is trusted, so these sets are kept even when its sources change.
 *       kbuild then recompiles what is out of date.
 *   <li>{@code series}, a copy of a base set, in which the patched kernels are built. A series can run any command
 *       during its build, so it must not see the other sets.
 *   <li>{@code headers}, a copy of a base set, from which a series starts if it changes headers. {@link HeaderObjects}
 *       finds the objects that the change cannot affect, and marks them as up to date in this set.
 *   <li>{@code scratch}, for work whose objects are thrown away.
 * </ul>
 */
record Workspace(BuildCache cache, Path directory) {

    /** The most base sets that are kept. The oldest are deleted. */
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

    /**
     * The directory in which the command of each recursive make is recorded. {@link Make} can then rerun a few of these
     * commands, and need not walk all Makefiles.
     */
    Path recordedSubMakes() {
        return objects().resolve(".steps");
    }

    /**
     * The lock that every child process holds while it writes here. If pagetwin is killed, its children may live on,
     * and the next run uses this lock to wait for them.
     */
    WriterLock writerLock() {
        return new WriterLock(directory.resolve("writers"));
    }

    /** The directory for precompiled headers, which exists only while make runs. */
    Path precompiled() {
        return directory.resolve("precompiled");
    }

    /** The directory that caches the base's preprocessed sources, for {@link HeaderObjects}. */
    Path preprocessed() {
        return directory.resolve("preprocessed");
    }

    /** The file with the options that are requested from Kconfig. */
    Path fragment() {
        return directory.resolve("fragment");
    }

    /** The output of the last make. */
    Path log() {
        return directory.resolve("make.log");
    }

    private ObjectSet namedSet(String name) {
        return new ObjectSet(directory.resolve("sets").resolve(name));
    }

    /**
     * Returns the base set for one toolchain and config.
     *
     * @param toolsDigest a digest of the tools that build it
     * @param requestedConfig the options that are requested from Kconfig, one on each line
     */
    ObjectSet baseSet(String toolsDigest, String requestedConfig) {
        return namedSet("base-" + toolsDigest + "-" + Digest.of(requestedConfig));
    }

    /** The set that {@link HeaderObjects} makes. */
    ObjectSet headerSet() {
        return namedSet("headers");
    }

    /** The set that is in {@link #objects}. */
    ObjectSet activeSet() throws IOException {
        return namedSet(StateFiles.read(directory.resolve("active")));
    }

    /** Switches to the objects of a base. A new config starts from a copy of the most similar config's objects. */
    void useBase(String toolsDigest, String requestedConfig) throws IOException {
        deactivate();
        // The base's objects may change now, which makes the series' copy stale. With an empty LINEAGE (the digest that
        // useSeries() compares), the next useSeries() takes a new copy.
        namedSet("series").set(State.LINEAGE, "");
        ObjectSet wanted = baseSet(toolsDigest, requestedConfig);
        if (!Files.exists(wanted.directory())) {
            List<ObjectSet> existing = baseSetsNewestFirst();
            Optional<ObjectSet> similar = mostSimilar(existing, toolsDigest, requestedConfig);
            // Without a similar set, copy() gets a source that does not exist. It then copies nothing.
            copy(similar.orElse(wanted), wanted);
            // Delete the oldest sets, so that with the new one there are at most MAX_CONFIGS.
            for (int i = MAX_CONFIGS - 1; i < existing.size(); i++) {
                cache.discard(existing.get(i).directory());
            }
        }
        wanted.set(State.REQUEST, requestedConfig);
        activate(wanted);
    }

    private List<ObjectSet> baseSetsNewestFirst() {
        return Directories.subdirectories(directory.resolve("sets")).stream()
                .filter(set -> Directories.name(set).startsWith("base-"))
                .sorted(Comparator.comparingLong((Path set) -> -set.toFile().lastModified()))
                .map(ObjectSet::new)
                .toList();
    }

    /**
     * Among the sets that the same tools have built, returns the set whose requested config is closest to {@code
     * requestedConfig}.
     */
    private static Optional<ObjectSet> mostSimilar(List<ObjectSet> sets, String toolsDigest, String requestedConfig)
            throws IOException {
        Optional<ObjectSet> nearest = Optional.empty();
        long leastDistance = Long.MAX_VALUE;
        for (ObjectSet set : sets) {
            long distance = countUnsharedLines(requestedConfig, set.get(State.REQUEST));
            // A set's name contains the digest of the tools that built it.
            if (Directories.name(set.directory()).contains(toolsDigest) && distance < leastDistance) {
                nearest = Optional.of(set);
                leastDistance = distance;
            }
        }
        return nearest;
    }

    /** Returns the number of lines that only one of two texts has. Neither text may repeat a line. */
    private static long countUnsharedLines(String first, String second) {
        long total = (first + second).lines().count();
        long distinct = (first + second).lines().distinct().count();
        // A line that both texts have counts twice in the total, and once among the distinct lines.
        long shared = total - distinct;
        return total - 2 * shared;
    }

    /**
     * Switches to the set {@code series}. Normally that set is first replaced by a new copy of {@code base}. But the
     * objects of the previous series are kept if all of these conditions hold:
     *
     * <ul>
     *   <li>Both series run the same code on the host, so neither can tamper with the other's objects.
     *   <li>Some file is changed by both series, so keeping the objects can save work.
     *   <li>The kernel comes out the same as from a new copy.
     * </ul>
     *
     * @param base the set to copy: a base set, or the set {@code headers}
     * @param hostCodeDigest a digest of the Makefiles, scripts and host programs that the series' build may run. The
     *     set records it as its {@code LINEAGE}
     * @param changed the files in which the series differs from the base
     */
    void useSeries(ObjectSet base, String hostCodeDigest, Set<String> changed) throws IOException {
        deactivate();
        ObjectSet series = namedSet("series");
        List<String> changedBefore = series.get(State.CHANGED).lines().toList();
        // If base is the set "headers", REUSED lists the objects that were not recompiled after the change to headers.
        // Suppose that a.o is one of them, and that only the previous series changed a.c. A new copy would have the old
        // a.o. But among the previous series' objects, make would recompile a.o, and so might give a different kernel.
        boolean mayDifferFromNewCopy = !base.get(State.REUSED).isEmpty() && !changed.containsAll(changedBefore);
        boolean runsSameHostCode = series.get(State.LINEAGE).equals(hostCodeDigest);
        boolean sharesFiles = changedBefore.stream().anyMatch(changed::contains);
        boolean keepsPreviousObjects = runsSameHostCode && sharesFiles && !mayDifferFromNewCopy;
        if (!keepsPreviousObjects) {
            copy(base, series);
            series.set(State.LINEAGE, hostCodeDigest);
        }
        series.set(State.CHANGED, String.join("\n", changed));
        activate(series);
    }

    /** Switches to a throwaway copy of a set of objects. No cached kernel is ever linked from this copy. */
    void useScratch(ObjectSet original) throws IOException {
        useCopy(original, namedSet("scratch"));
    }

    /** Replaces {@code set} by a copy of {@code original}, and switches to {@code set}. */
    void useCopy(ObjectSet original, ObjectSet set) throws IOException {
        deactivate();
        copy(original, set);
        activate(set);
    }

    /** Moves the active objects back into their set's directory. */
    private void deactivate() throws IOException {
        // If the last build was killed, its output has not been through sanitize() yet.
        sanitize();
        if (Files.exists(objects())) {
            Files.move(objects(), activeSet().objects());
        }
    }

    /** Moves a set's objects to where make runs, and repairs any damage among them. */
    private void activate(ObjectSet set) throws IOException {
        StateFiles.write(directory.resolve("active"), Directories.name(set.directory()));
        Files.move(Files.createDirectories(set.objects()), objects());
        // A build that was killed may have left partly written objects.
        new BuildRecovery(this).repair();
    }

    /**
     * Replaces the set {@code to} by a copy of {@code from}. If {@code from} does not exist, {@code to} is only
     * deleted. The copy appears atomically.
     */
    private void copy(ObjectSet from, ObjectSet to) throws IOException {
        if (!Files.exists(to.objects())) {
            // The workspace gains a set. Drop its recorded size, so that the cache measures it again.
            cache.forgetSize(directory);
        }
        cache.discard(to.directory());
        if (Files.exists(from.directory())) {
            // Copy to a temporary directory, keeping the times that make relies on, and then rename it.
            runShell("rm -rf copy; cp -aT --reflink=auto " + from.directory() + " copy; mv -T copy " + to.directory());
        }
    }

    /**
     * Deletes everything but plain files and directories from a build's output, and resets its permissions. Otherwise a
     * build could leave a symbolic link that pagetwin would follow outside the sandbox.
     */
    void sanitize() throws IOException {
        // In both output directories: make all files accessible, clear setuid and setgid, and delete special files.
        runShell("for d in objects precompiled; do"
                + " if [ -d $d ]; then chmod -R u+rwX,ug-s $d; find $d ! -type d ! -type f -delete; fi; done");
    }

    /** Runs a shell script in the workspace, under the {@link WriterLock}. */
    private void runShell(String script) throws IOException {
        List<String> command = new ArrayList<>(writerLock().commandPrefix());
        command.addAll(List.of("sh", "-ec", script));
        new Subprocess(command)
                .inDirectory(directory)
                .run(directory, Duration.ofMinutes(30))
                .outputOrThrow(directory + ": ");
        writerLock().release();
    }
}
