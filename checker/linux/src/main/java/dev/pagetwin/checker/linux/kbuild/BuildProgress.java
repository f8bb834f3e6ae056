package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Reports a build's progress with an estimate of the time left, and ends the build on request. */
final class BuildProgress {
    /** Work is counted in bytes of source. Starting the compiler and reading the headers is worth so many. */
    private static final long FILE_WORK = 20_000;

    private static final long LINK_WORK = 10 * FILE_WORK;

    /** Until then, too little is known of this machine's speed. */
    private static final int MEASURING_SECONDS = 10;

    static final int JOBS = Runtime.getRuntime().availableProcessors();

    private final Progress progress;
    private final Stop stop;
    private String notice = "";

    BuildProgress(Progress progress, Stop stop) {
        this.progress = progress;
        this.stop = stop;
    }

    /** Puts something that cannot wait for the summary in front of all further reports. */
    void announce(String text) {
        notice = text + "; ";
    }

    void phase(String what) {
        checkStop();
        progress.at(notice + what, 0, 0);
    }

    /**
     * Starts the clock for some objects, named by their paths without the suffix.
     *
     * @return takes the objects that make has begun so far
     */
    Consumer<List<String>> compiling(Path tree, List<String> objects) {
        Map<String, Long> work = new HashMap<>();
        objects.forEach(stem ->
                work.put(stem, work(stem, tree.resolve(stem + ".c").toFile().length())));
        long start = System.nanoTime();
        return started -> compiled(work, started, (System.nanoTime() - start) / 1e9);
    }

    /** cached-headers optimises some directories more than others. */
    private static long work(String path, long bytes) {
        return FILE_WORK + bytes * (path.matches("(mm|arch|kernel/sched)/.*") ? 2 : 1);
    }

    void compiled(Map<String, Long> work, List<String> started, double seconds) {
        List<String> begun =
                started.stream().filter(work::containsKey).distinct().toList();
        long all = work.values().stream().mapToLong(Long::longValue).sum() + LINK_WORK;
        long done =
                begun.stream().mapToLong(stem -> work.getOrDefault(stem, 0L)).sum();
        String what = begun.size() == work.size() ? "linking" : "compiling file " + begun.size() + " of " + work.size();
        if (seconds >= MEASURING_SECONDS && done > 0) {
            long left = (long) Math.ceil(seconds * (all - done) / done);
            what += ", about " + (left < 100 ? left + " s" : (left + 30) / 60 + " min") + " left";
        }
        progress.at(notice + what, done, all);
    }

    void checkStop() {
        if (stop.requested() || Thread.currentThread().isInterrupted()) {
            throw new Unsupported("the kernel build was interrupted; the same command resumes it");
        }
    }

    /** Waits between two polls. */
    static void pause() {
        LockSupport.parkNanos(100_000_000);
    }
}
