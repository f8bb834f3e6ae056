package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import java.util.concurrent.TimeUnit;

/**
 * Prints how far long work has come, after a second and then every five. It does so when the work reports progress, or asks whether to
 * stop. It never stops the work.
 */
final class Heartbeat implements Stop, Progress {
    private static final int PERIOD_SECONDS = 5;

    private final String work;
    private final long start = System.nanoTime();
    private long dueSeconds = 1;
    private String status = "";

    private Heartbeat(String work) {
        this.work = work;
    }

    static Heartbeat start(String work) {
        return new Heartbeat(work);
    }

    @Override
    public synchronized void at(String activity, long steps, long max) {
        status = (max > 0 ? 100 * Math.min(steps, max) / max + "%, " : "") + activity;
        printIfDue();
    }

    @Override
    public boolean requested() {
        printIfDue();
        return false;
    }

    private synchronized void printIfDue() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
        if (seconds >= dueSeconds) {
            dueSeconds = seconds + PERIOD_SECONDS;
            System.err.println("pagetwin: " + work + ": " + (status.isEmpty() ? seconds + " s" : status));
        }
    }
}
