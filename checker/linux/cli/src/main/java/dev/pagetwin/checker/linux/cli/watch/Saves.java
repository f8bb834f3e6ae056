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
 * Detects saved files for {@code run --watch}, which runs tests again whenever the user saves a test or changes the
 * kernel.
 *
 * <p>{@link WatchedFiles} gives a <em>stamp</em> for each test, patch, config and kernel image: a string that changes
 * whenever the file is saved. This class compares the stamps with those of the last run. A kernel tree has too many
 * source files for that, so {@link TreeWatch} reports their changes instead.
 */
final class Saves implements AutoCloseable {
    /**
     * How long the files must stay unchanged before a save is reported. One save may consist of several writes, and a
     * git checkout of many.
     */
    private static final Duration QUIET_PERIOD = Duration.ofMillis(100);

    private final WatchedFiles files;

    /** Watches the sources of the kernel tree. Null without {@code --tree}. */
    private final @Nullable TreeWatch treeWatch;

    /** The stamps from before the last run, so that a save during a run is noticed afterwards. */
    private Stamps stampsOfLastRun = new Stamps(Map.of(), Map.of());

    /** The tests that are new or changed, and the changed files of the kernel. */
    record Changes(List<Path> tests, SortedSet<Path> kernelFiles) {}

    /** The stamp of each test, and of each file that the kernel is made from. */
    private record Stamps(Map<Path, String> tests, Map<Path, String> kernelFiles) {}

    Saves(Watch.Inputs inputs) {
        Path linux = inputs.tree();
        this.files = new WatchedFiles(inputs);
        this.treeWatch = linux == null ? null : new TreeWatch(linux);
    }

    /** Takes the first stamps. Only later changes count as saves. */
    void start() {
        stampsOfLastRun = takeStamps();
    }

    /** All tests as of the last save. A directory among the inputs stands for the {@code .litmus} test files in it. */
    List<Path> tests() {
        return List.copyOf(stampsOfLastRun.tests().keySet());
    }

    /**
     * Waits until files have changed and then stayed the same for {@link #QUIET_PERIOD}. Returns null if the user
     * interrupts.
     */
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
