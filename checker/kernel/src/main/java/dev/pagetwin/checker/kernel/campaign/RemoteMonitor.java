package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.search.cluster.Cluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Connects one session on a worker to the monitor on the driver. Not thread-safe. */
final class RemoteMonitor implements Search.Monitor {
    private static final Duration POLL = Duration.ofMillis(500);

    private final Cluster.Callback driver;
    private final int session;
    private Status status = new Status(false, false);
    private long nextPoll = System.nanoTime();
    private long spent;

    /** {@code spent} is a total, so that a session that runs again does not count twice. */
    private record Report(
            int session,
            long spent,
            @Nullable Finding saved,
            @Nullable Finding discarded,
            @Nullable Bug found) {}

    private record Status(boolean requested, boolean enough) {}

    /** The driver's end, for all sessions of a round. */
    static final class Receiver implements UnaryOperator<String> {
        private final Search.Monitor monitor;
        private final Map<Integer, Long> spent = new HashMap<>();
        private final Map<Finding, Runnable> discards = new HashMap<>();

        Receiver(Search.Monitor monitor) {
            this.monitor = monitor;
        }

        @Override
        public synchronized String apply(String message) {
            Report report = Codec.decode(message, Report.class);
            monitor.advance(Math.max(0, report.spent - spent.getOrDefault(report.session, 0L)));
            spent.merge(report.session, report.spent, Math::max);
            if (report.saved != null) {
                discards.put(report.saved, monitor.save(report.saved));
            }
            if (report.discarded != null) {
                discards.getOrDefault(report.discarded, () -> {}).run();
            }
            if (report.found != null) {
                monitor.found(report.found);
            }
            return Codec.encode(new Status(monitor.requested(), monitor.enough()));
        }
    }

    RemoteMonitor(Cluster.Callback driver, int session) {
        this.driver = driver;
        this.session = session;
    }

    /** Reports the progress, and asks whether to stop. */
    void flush() {
        send(new Report(session, spent, null, null, null));
    }

    private void send(Report report) {
        status = Codec.decode(driver.call(Codec.encode(report)), Status.class);
        nextPoll = System.nanoTime() + POLL.toNanos();
    }

    private Status status() {
        if (System.nanoTime() - nextPoll >= 0) {
            flush();
        }
        return status;
    }

    @Override
    public boolean requested() {
        return status().requested();
    }

    @Override
    public boolean enough() {
        return status().enough();
    }

    @Override
    public void advance(long calls) {
        spent += calls;
    }

    @Override
    public Runnable save(Finding finding) {
        send(new Report(session, spent, finding, null, null));
        return () -> send(new Report(session, spent, null, finding, null));
    }

    @Override
    public void found(Bug bug) {
        send(new Report(session, spent, null, null, bug));
    }
}
