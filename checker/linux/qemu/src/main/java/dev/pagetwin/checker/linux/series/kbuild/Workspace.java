package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Unsupported;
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
 * The directory in which the kernels of one Linux release are built. The caller must hold the workspace's lock.
 *
 * <p>The <em>active</em> {@link ObjectSet} is moved to {@code objects/}, so that all sets are built under the same
 * path.
 *
 * <pre>
 * source/      a private copy of the sources (see SourceCopy)
 * objects/     make's output directory, with the objects of the active set
 * active       the name of that set
 * sets/NAME/   the bookkeeping files of each set, and its objects while it is not active (see ObjectSets)
 * </pre>
 */
record Workspace(BuildCache cache, Path directory) {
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

    Path recordedSubMakes() {
        return objects().resolve(".steps");
    }

    WriterLock writerLock() {
        return new WriterLock(directory.resolve("writers"));
    }

    /** Exists only while make runs. */
    Path precompiled() {
        return directory.resolve("precompiled");
    }

    Path preprocessed() {
        return directory.resolve("preprocessed");
    }

    /** The options requested from Kconfig. A full config goes to {@link #config} instead. */
    Path fragment() {
        return directory.resolve("fragment");
    }

    Path log() {
        return directory.resolve("make.log");
    }

    ObjectSets sets() {
        return new ObjectSets(directory.resolve("sets"));
    }

    ObjectSet activeSet() throws IOException {
        return sets().named(StateFiles.read(directory.resolve("active")));
    }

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

    /** No {@link Build} is ever linked from this copy. */
    void activateScratchCopy(ObjectSet original) throws IOException {
        activateCopy(original, sets().scratch());
    }

    void activateCopy(ObjectSet original, ObjectSet set) throws IOException {
        deactivate();
        copy(original, set);
        activate(set);
    }

    private void deactivate() throws IOException {
        // If the last build was killed, its output has not been through sanitize() yet.
        sanitize();
        if (Files.exists(objects())) {
            Files.move(objects(), activeSet().objects());
        }
    }

    private void activate(ObjectSet set) throws IOException {
        StateFiles.write(directory.resolve("active"), Directories.name(set.directory()));
        Files.move(Files.createDirectories(set.objects()), objects());
        // A build that was killed may have left partly written objects.
        new BuildRecovery(this).repair();
    }

    private void copy(ObjectSet from, ObjectSet to) throws IOException {
        clear(to);
        if (Files.exists(from.directory())) {
            // Copy to a temporary directory, keeping the times that make relies on, and then rename it.
            runShell("rm -rf copy; cp -aT --reflink=auto " + from.directory() + " copy; mv -T copy " + to.directory());
        }
    }

    private void clear(ObjectSet set) throws IOException {
        boolean isAdditionalSet = !Files.exists(set.objects());
        if (isAdditionalSet) {
            // The workspace is about to grow.
            cache.forgetSize(directory);
        }
        cache.discard(set.directory());
    }

    /**
     * Keeps only plain files and directories, with reset permissions. Otherwise a build could leave a symbolic link
     * that pagetwin would follow outside the sandbox.
     */
    void sanitize() throws IOException {
        runShell("for d in objects precompiled; do"
                + " if [ -d $d ]; then chmod -R u+rwX,ug-s $d; find $d ! -type d ! -type f -delete; fi; done");
    }

    private void runShell(String script) throws IOException {
        List<String> command = new ArrayList<>(writerLock().commandPrefix());
        command.addAll(List.of("sh", "-ec", script));
        new Subprocess(command)
                .inDirectory(directory)
                .run(directory, Duration.ofMinutes(30))
                .outputOrThrow(directory + ": ");
        writerLock().release();
    }

    /**
     * Shows whether the programs of a killed run still write to a workspace. The workspace's own lock ends with the
     * JVM, but this one is inherited by every child of a command.
     */
    record WriterLock(Path file) {
        /** The status of flock(1) if another process holds the lock. */
        private static final int HELD = 1;

        /** Returns the words that make a command hold the lock. A sandbox must let it read the file. */
        List<String> commandPrefix() throws IOException {
            Files.createDirectories(Directories.parent(file));
            Files.write(file, new byte[0]);
            return List.of("flock", "--no-fork", "--shared", file.toString());
        }

        /** The command has ended by itself, so a daemon that it has started delays no later run. */
        void release() throws IOException {
            Files.deleteIfExists(file);
        }

        /** @throws Unsupported if the user stops the wait */
        void awaitOrphans(BuildProgress progress) throws IOException {
            while (Files.exists(file) && isHeld()) {
                progress.reportPhase("waiting for the processes of an interrupted build, which hold " + file);
                BuildProgress.pause();
            }
            progress.checkStop();
            release();
        }

        private boolean isHeld() {
            return new Subprocess("flock", "--nonblock", file.toString(), "true")
                            .run(Directories.parent(file), Duration.ofMinutes(1))
                            .code()
                    == HELD;
        }
    }

    /** Names the {@link ObjectSet}s of a workspace, and tells which of them a new build can start from. */
    record ObjectSets(Path directory) {
        ObjectSet named(String name) {
            return new ObjectSet(directory.resolve(name));
        }

        /**
         * The base is trusted, so its sets are kept even when its sources change. kbuild recompiles what is out of
         * date.
         */
        ObjectSet base(String toolsDigest, String requestedConfig) {
            return named("base-" + toolsDigest + "-" + Digest.of(requestedConfig));
        }

        /** A copy of another set: a series can run any command during its build, so it must not see the others. */
        ObjectSet series() {
            return named("series");
        }

        /** A copy of a base set, in which the objects that changed headers cannot affect are marked as up to date. */
        ObjectSet headerSet() {
            return named("headers");
        }

        ObjectSet scratch() {
            return named("scratch");
        }

        List<ObjectSet> baseSetsNewestFirst() {
            return Directories.subdirectories(directory).stream()
                    .filter(set -> Directories.name(set).startsWith("base-"))
                    .sorted(Comparator.comparingLong((Path set) -> -set.toFile().lastModified()))
                    .map(ObjectSet::new)
                    .toList();
        }

        /** @throws IOException if a file cannot be accessed */
        static Optional<ObjectSet> mostSimilar(List<ObjectSet> sets, String toolsDigest, String requestedConfig)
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

        /** Neither text may repeat a line. */
        private static long countUnsharedLines(String first, String second) {
            long total = (first + second).lines().count();
            long distinct = (first + second).lines().distinct().count();
            // A line that both texts have counts twice in the total, and once among the distinct lines.
            long shared = total - distinct;
            return total - 2 * shared;
        }

        /**
         * A series may keep the previous series' objects if both run the same host code, so that neither can tamper
         * with the other's; if both change some file, so that it saves work; and if the kernel comes out the same as
         * from a new copy of {@code original}.
         *
         * @throws IOException if a file cannot be accessed
         */
        boolean canKeepSeriesObjects(ObjectSet original, String hostCodeDigest, Set<String> changed)
                throws IOException {
            List<String> changedBefore = series().get(State.CHANGED).lines().toList();
            // If a.o is REUSED and only the previous series changed a.c, a new copy would have the old a.o. Here make
            // would recompile it, and might give a different kernel.
            boolean mayDifferFromNewCopy = !original.get(State.REUSED).isEmpty() && !changed.containsAll(changedBefore);
            boolean runsSameHostCode = series().get(State.LINEAGE).equals(hostCodeDigest);
            boolean sharesFiles = changedBefore.stream().anyMatch(changed::contains);
            return runsSameHostCode && sharesFiles && !mayDifferFromNewCopy;
        }

        /** @throws IOException if a file cannot be accessed */
        void markSeriesObjectsStale() throws IOException {
            series().set(State.LINEAGE, "");
        }
    }
}
