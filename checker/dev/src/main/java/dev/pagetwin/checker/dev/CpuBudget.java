package dev.pagetwin.checker.dev;

import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.stop.Stop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** Ends a search after so much CPU time of this process and its guests. Linux only. */
class CpuBudget implements Search.Monitor {
    private static final int FIRST_TIME_FIELD = 13;
    private static final double TICKS_PER_SECOND = 100;
    private static final int CALLS_PER_READING = 1000;

    private final double start = used();
    private final double seconds;
    private final Stop stop;
    private volatile double spent;
    private long unread;

    CpuBudget(double seconds, Stop stop) {
        this.seconds = seconds;
        this.stop = stop;
    }

    /** In seconds. Guests that have ended are in the process's own counters. */
    private static double used() {
        try {
            long ticks = Stream.of(Files.readString(Path.of("/proc/self/stat")).split(" "))
                    .skip(FIRST_TIME_FIELD)
                    .limit(4)
                    .mapToLong(Long::parseLong)
                    .sum();
            return ticks / TICKS_PER_SECOND
                    + ProcessHandle.current()
                                    .descendants()
                                    .mapToLong(guest -> guest.info()
                                            .totalCpuDuration()
                                            .orElse(Duration.ZERO)
                                            .toMillis())
                                    .sum()
                            / 1e3;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** In seconds. */
    double spent() {
        return used() - start;
    }

    @Override
    public boolean requested() {
        return stop.requested();
    }

    @Override
    public boolean enough() {
        return requested() || spent >= seconds;
    }

    @Override
    public synchronized void advance(long calls) {
        unread += calls;
        if (unread >= CALLS_PER_READING) {
            unread = 0;
            spent = spent();
        }
    }

    @Override
    public Runnable save(Finding finding) {
        return () -> {};
    }
}
