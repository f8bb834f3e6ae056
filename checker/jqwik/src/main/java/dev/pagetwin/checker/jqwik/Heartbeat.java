package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Prints how far long work has come, every five seconds. It does so when the work reports progress, or asks whether to
 * stop. It never stops the work.
 */
public final class Heartbeat implements Stop, Progress {
    private static final int PERIOD_SECONDS = 5;

    private final Consumer<String> printer;
    private final long afterFailure = System.nanoTime();
    private long dueSeconds = PERIOD_SECONDS;
    private String status = "";

    private Heartbeat(Consumer<String> printer) {
        this.printer = printer;
    }

    /** For the work of a test that may still pass. The progress goes on the test's own line. */
    public static Heartbeat ofTest(String test) {
        ConsoleStatusLine.begin(test);
        return new Heartbeat(ConsoleStatusLine::progress);
    }

    /** For the work after a failure. The progress gets lines of its own. */
    public static Heartbeat afterFailure(String work) {
        ConsoleStatusLine.endWithoutPass();
        return new Heartbeat(text -> System.err.println("pagetwin: " + work + ": " + text));
    }

    @Override
    public synchronized void at(String activity, long steps, long max) {
        status = (max > 0 ? 100 * Math.min(steps, max) / max + "%, " : "") + activity;
        printIfDue();
    }

    @Override
    public boolean shouldStop() {
        printIfDue();
        return false;
    }

    private synchronized void printIfDue() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - afterFailure);
        if (seconds >= dueSeconds) {
            dueSeconds = seconds + PERIOD_SECONDS;
            printer.accept(status.isEmpty() ? seconds + " s" : status);
        }
    }
}
