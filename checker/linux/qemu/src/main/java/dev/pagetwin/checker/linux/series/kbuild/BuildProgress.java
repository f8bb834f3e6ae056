package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Reports a build's progress, and ends the build if the user asks to stop. The unit of <em>work</em> is the effort of
 * compiling one byte of source.
 */
final class BuildProgress {
    /** The work that every file costs in addition to its own size, mostly for its headers. */
    private static final long FILE_WORK = 20_000;

    private static final long LINK_WORK = 10 * FILE_WORK;

    private static final int MEASURING_SECONDS = 10;

    private static final int MAX_SECONDS_SHOWN = 99;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    static final int PARALLEL_JOBS = Runtime.getRuntime().availableProcessors();

    private final Progress progress;
    private final Stop stop;

    private String notice = "";

    BuildProgress(Progress progress, Stop stop) {
        this.progress = progress;
        this.stop = stop;
    }

    void announce(String text) {
        notice = text + "; ";
    }

    void reportPhase(String message) {
        checkStop();
        progress.at(notice + message, /* steps= */ 0, /* max= */ 0);
    }

    /**
     * Objects are named by their stems, such as {@code mm/rmap}. The callback takes those that make has started so far.
     */
    Consumer<List<String>> startEstimate(Path tree, List<String> objects) {
        Map<String, Long> workByObject = new HashMap<>();
        for (String stem : objects) {
            long sourceBytes = tree.resolve(stem + ".c").toFile().length();
            workByObject.put(stem, estimateWork(stem, sourceBytes));
        }
        long startNanos = System.nanoTime();
        return started -> reportEstimate(workByObject, started, /* seconds= */ (System.nanoTime() - startNanos) / 1e9);
    }

    /**
     * Most of the kernel is compiled with {@code -O1}. The main directories that get the slower {@code -O2} count
     * double.
     */
    private static long estimateWork(String path, long bytes) {
        return FILE_WORK + bytes * (path.matches("(mm|arch|kernel/sched)/.*") ? 2 : 1);
    }

    /** An object counts as done as soon as make has started it. {@code seconds} is the time since make began. */
    void reportEstimate(Map<String, Long> workByObject, List<String> started, double seconds) {
        List<String> startedTargets =
                started.stream().filter(workByObject::containsKey).distinct().toList();
        long total = workByObject.values().stream().mapToLong(Long::longValue).sum() + LINK_WORK;
        long done = startedTargets.stream()
                .mapToLong(stem -> workByObject.getOrDefault(stem, 0L))
                .sum();
        String message = startedTargets.size() == workByObject.size()
                ? "linking"
                : "compiling file " + startedTargets.size() + " of " + workByObject.size();
        if (seconds >= MEASURING_SECONDS && done > 0) {
            long left = (long) Math.ceil(seconds * (total - done) / done);
            message += ", about " + rounded(left) + " left";
        }
        progress.at(notice + message, done, total);
    }

    private static String rounded(long seconds) {
        return seconds <= MAX_SECONDS_SHOWN ? seconds + " s" : Math.round(seconds / 60.0) + " min";
    }

    void checkStop() {
        if (stop.shouldStop() || Thread.currentThread().isInterrupted()) {
            throw new Unsupported("the kernel build was interrupted; the same command resumes it");
        }
    }

    static void pause() {
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
}
