package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.stop.Unsupported;
import java.util.concurrent.locks.LockSupport;

/** Reports a build's progress with an estimate of the time left, and ends the build on request. */
final class BuildProgress {
    /** The work for the default config, in the unit of {@link #work}. */
    static final int TYPICAL_WORK = 950;

    private static final double TYPICAL_SECONDS = 0.27;
    /** The typical speed weighs as much in the estimate as this much measured work. */
    private static final int PRIOR_WORK = 100;
    /** The work of walking the Makefiles and linking. */
    private static final int LINK_WORK = 30;

    static final int JOBS = Runtime.getRuntime().availableProcessors();

    private final Progress progress;
    private final Stop stop;
    private int expected;

    BuildProgress(Progress progress, Stop stop) {
        this.progress = progress;
        this.stop = stop;
    }

    /** The time to compile a file, relative to a driver's. The slow ones come early, which would mislead a count. */
    static int work(String path) {
        return path.startsWith("kernel/sched/") ? 10 : path.startsWith("mm/") ? 3 : 1;
    }

    void expect(int work) {
        expected = work;
    }

    void phase(String what) {
        at(what, 0, 0);
    }

    void at(String what, int done, double seconds) {
        checkStop();
        int all = Math.max(expected, done) + LINK_WORK;
        double each = (seconds + PRIOR_WORK * TYPICAL_SECONDS / JOBS) / (done + PRIOR_WORK);
        long left = (long) Math.ceil(each * (all - done));
        progress.at(what + ", about " + (left < 100 ? left + " s" : (left + 30) / 60 + " min") + " left", done, all);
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
