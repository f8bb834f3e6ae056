package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.stop.Stop;
import java.util.concurrent.TimeUnit;

/** Prints progress at once and every five seconds, when long work asks whether to stop. It never stops the work. */
final class Heartbeat implements Stop {
    private static final int PERIOD_SECONDS = 5;

    private final String work;
    private final long start = System.nanoTime();
    private long printed;

    private Heartbeat(String work) {
        this.work = work;
    }

    static Heartbeat start(String work) {
        System.err.println("pagetwin: " + work);
        return new Heartbeat(work);
    }

    @Override
    public synchronized boolean requested() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
        if (seconds >= printed + PERIOD_SECONDS) {
            printed = seconds;
            System.err.println("pagetwin: " + work + ", " + seconds + " s");
        }
        return false;
    }
}
