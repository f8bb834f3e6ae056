package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSets;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
 * sets/NAME/   the bookkeeping files of each set, and its objects while it is not active (see ObjectSets)
 * </pre>
 */
record Workspace(BuildCache cache, Path directory) {
    /** The most base sets that are kept. The oldest are deleted. */
    private static final int MAX_BASE_SETS = 4;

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

    /** The directory that caches the base's preprocessed sources, for {@link HeaderSetBuilder}. */
    Path preprocessed() {
        return directory.resolve("preprocessed");
    }

    /** The file with the options that are requested from Kconfig. A full config goes to {@link #config} instead. */
    Path fragment() {
        return directory.resolve("fragment");
    }

    /** The output of the last make. */
    Path log() {
        return directory.resolve("make.log");
    }

    ObjectSets sets() {
        return new ObjectSets(directory.resolve("sets"));
    }

    /** The set that is in {@link #objects}. */
    ObjectSet activeSet() throws IOException {
        return sets().named(StateFiles.read(directory.resolve("active")));
    }

    /**
     * Activates the base's objects for one toolchain and config.
     *
     * @param toolsDigest a digest of the tools that build it
     * @param requestedConfig the options that are requested from Kconfig, one on each line
     */
    void activateBase(String toolsDigest, String requestedConfig) throws IOException {
        deactivate();
        // The base's objects may change now, and the series' objects began as a copy of them.
        sets().markSeriesObjectsStale();
        ObjectSet wanted = sets().base(toolsDigest, requestedConfig);
        if (!Files.exists(wanted.directory())) {
            // A new config starts from the objects of the most similar config.
            List<ObjectSet> existing = sets().baseSetsNewestFirst();
            Optional<ObjectSet> similar = ObjectSets.mostSimilar(existing, toolsDigest, requestedConfig);
            if (similar.isPresent()) {
                copy(similar.get(), wanted);
            } else {
                clear(wanted);
            }
            List<ObjectSet> oldest = existing.stream()
                    .skip(MAX_BASE_SETS - 1) // leave room for the new set
                    .toList();
            for (ObjectSet set : oldest) {
                cache.discard(set.directory());
            }
        }
        wanted.set(State.REQUEST, requestedConfig);
        activate(wanted);
    }

    /**
     * Activates the objects for a patched kernel. They are a new copy of {@code original}, unless it is safe and saves
     * work to keep the objects of the previous series. {@link ObjectSets#canKeepSeriesObjects} decides that.
     *
     * @param hostCodeDigest a digest of the Makefiles, scripts and host programs that the series' build may run
     * @param changed the files in which the series differs from the base
     */
    void activateSeries(ObjectSet original, String hostCodeDigest, Set<String> changed) throws IOException {
        deactivate();
        ObjectSet series = sets().series();
        if (!sets().canKeepSeriesObjects(original, hostCodeDigest, changed)) {
            copy(original, series);
            // The next series compares its own digest with this one.
            series.set(State.LINEAGE, hostCodeDigest);
        }
        series.set(State.CHANGED, String.join("\n", changed));
        activate(series);
    }

    /** Activates a throwaway copy of a set of objects. No {@link Build} is ever linked from this copy. */
    void activateScratchCopy(ObjectSet original) throws IOException {
        activateCopy(original, sets().scratch());
    }

    /** Replaces {@code set} by a copy of {@code original}, and activates {@code set}. */
    void activateCopy(ObjectSet original, ObjectSet set) throws IOException {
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

    /** Deletes the set {@code to}. If {@code from} exists, a copy of it then appears there atomically. */
    private void copy(ObjectSet from, ObjectSet to) throws IOException {
        clear(to);
        if (Files.exists(from.directory())) {
            // Copy to a temporary directory, keeping the times that make relies on, and then rename it.
            runShell("rm -rf copy; cp -aT --reflink=auto " + from.directory() + " copy; mv -T copy " + to.directory());
        }
    }

    /** Deletes a set that is about to be filled anew. */
    private void clear(ObjectSet set) throws IOException {
        boolean isAdditionalSet = !Files.exists(set.objects());
        if (isAdditionalSet) {
            // The workspace is about to grow. Drop its recorded size, so that the cache measures it again.
            cache.forgetSize(directory);
        }
        cache.discard(set.directory());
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
