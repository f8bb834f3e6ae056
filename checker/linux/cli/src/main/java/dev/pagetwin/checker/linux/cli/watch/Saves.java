package dev.pagetwin.checker.linux.cli.watch;

import dev.pagetwin.checker.common.stop.Stop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Detects saves for {@code run --watch}, by the stamps of {@link WatchedFiles} and, for a tree's sources, by
 * {@link TreeWatch}.
 */
final class Saves implements AutoCloseable {
    /** A save is reported after this much quiet, since it may take several writes, and a git checkout many. */
    private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

    private final WatchedFiles files;

    private final @Nullable TreeWatch treeWatch;

    /** The stamps from before the last run, so that a save during a run is noticed afterwards. */
    private Stamps stampsOfLastRun = new Stamps(Map.of(), Map.of());

    record Changes(List<Path> tests, SortedSet<Path> kernelFiles) {}

    private record Stamps(Map<Path, String> tests, Map<Path, String> kernelFiles) {}

    Saves(Watch.Inputs inputs) {
        Path linux = inputs.tree();
        this.files = new WatchedFiles(inputs);
        this.treeWatch = linux == null ? null : new TreeWatch(linux);
    }

    void start() {
        stampsOfLastRun = takeStamps();
    }

    List<Path> tests() {
        return List.copyOf(stampsOfLastRun.tests().keySet());
    }

    /** Returns null if the user interrupts. */
    @Nullable
    Changes await(Stop stop) {
        SortedSet<Path> changedSources = new TreeSet<>();
        Stamps latest = stampsOfLastRun;
        while (!stop.shouldStop()) {
            Stamps beforePause = latest;
            LockSupport.parkNanos(QUIET_PERIOD.toNanos());
            List<Path> changedDuringPause = treeWatch == null ? List.of() : treeWatch.takeChangedSources();
            changedSources.addAll(changedDuringPause);
            if (files.pollForChanges()) {
                latest = takeStamps();
            }
            boolean wasQuiet = changedDuringPause.isEmpty() && latest.equals(beforePause);
            boolean hasChangedSinceLastRun = !changedSources.isEmpty() || !latest.equals(stampsOfLastRun);
            if (wasQuiet && hasChangedSinceLastRun) {
                Changes saved = changesSinceLastRun(latest, changedSources);
                stampsOfLastRun = latest;
                // If the user has only deleted a test, there is nothing to run.
                if (!saved.tests().isEmpty() || !saved.kernelFiles().isEmpty()) {
                    return saved;
                }
            }
        }
        return null;
    }

    private Stamps takeStamps() {
        Map<Path, String> tests = files.stampTests();
        List<Path> gitHeadFiles = treeWatch == null ? List.of() : treeWatch.headFiles();
        return new Stamps(tests, files.stampKernelFiles(gitHeadFiles));
    }

    private Changes changesSinceLastRun(Stamps latest, SortedSet<Path> changedSources) {
        SortedSet<Path> kernelFiles = new TreeSet<>(changedSources);
        kernelFiles.addAll(newOrChanged(stampsOfLastRun.kernelFiles(), latest.kernelFiles()));
        // The reverse comparison finds deleted files. Deleting a patch changes the kernel too.
        kernelFiles.addAll(newOrChanged(latest.kernelFiles(), stampsOfLastRun.kernelFiles()));
        return new Changes(newOrChanged(stampsOfLastRun.tests(), latest.tests()), kernelFiles);
    }

    private static List<Path> newOrChanged(Map<Path, String> before, Map<Path, String> after) {
        List<Path> changed = new ArrayList<>();
        after.forEach((path, stamp) -> {
            if (!stamp.equals(before.get(path))) {
                changed.add(path);
            }
        });
        return changed;
    }

    @Override
    public void close() {
        files.close();
        if (treeWatch != null) {
            treeWatch.close();
        }
    }
}
