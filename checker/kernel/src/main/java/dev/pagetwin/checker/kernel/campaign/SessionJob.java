package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Session;
import dev.pagetwin.checker.search.cluster.Cluster;
import java.io.IOException;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One session on a worker.
 *
 * @param encoded a {@link Search.Task}
 */
record SessionJob(Shipment shipment, String encoded, Cluster.Callback driver) implements Cluster.Job<String> {
    static final int ATTEMPTS = 3;

    private static final long serialVersionUID = 1L;

    /** {@code crash} is a crash of the kernel with no program running. */
    private record Reply(Search.Result result, @Nullable Failure crash) {}

    /** Decodes what {@link #run()} returned. May throw {@link Runner.Crash}, as a local session does. */
    static Search.Result result(String text) {
        Reply reply = Codec.decode(text, Reply.class);
        Failure crash = reply.crash();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        return reply.result();
    }

    @Override
    public String run() {
        Search.Task task = Codec.decode(encoded, Search.Task.class);
        try {
            RemoteMonitor monitor = new RemoteMonitor(driver, task.number());
            return Codec.encode(new Reply(shipment.use(monitor, campaign -> search(campaign, task)), null));
        } catch (Runner.Crash crash) {
            return Codec.encode(new Reply(task.failed(crash.failure().title()), crash.failure()));
        } catch (IOException | SetupException e) {
            return Codec.encode(new Reply(task.failed("setup failed on a worker: " + e.getMessage()), null));
        }
    }

    /** Starts again if QEMU fails: on a shared machine it may have been killed. */
    private Search.Result search(Campaign campaign, Search.Task task) {
        for (int attempt = 1; ; attempt++) {
            RemoteMonitor monitor = new RemoteMonitor(driver, task.number());
            Search.Result result = Session.run(campaign, task, monitor);
            monitor.flush();
            if (result.errors().isEmpty() || attempt == ATTEMPTS || monitor.enough()) {
                return result;
            }
        }
    }
}
