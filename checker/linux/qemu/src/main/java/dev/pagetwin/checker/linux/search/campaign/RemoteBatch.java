package dev.pagetwin.checker.linux.search.campaign;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A task that runs some jobs on a worker of a cluster, and returns a {@link Reply} for each, as JSON.
 *
 * @param encoded the {@link Codec.Jobs}, as JSON
 * @param driver asks the process that plans the search whether a stop is requested; the answer is {@code true} or
 *     {@code false}
 */
record RemoteBatch(Shipment shipment, String encoded, Cluster.Callback driver) implements Cluster.Job<String[]> {
    private static final long serialVersionUID = 1L;
    private static final int ATTEMPTS = 3;

    /** A job's result, or else an error of QEMU or a crash of the kernel with no program running. */
    record Reply(
            @Nullable JobResult result,
            String error,
            @Nullable Failure crash) {
        /**
         * Returns the result, or throws what the job would have thrown in this process.
         *
         * @throws GuestException if QEMU fails
         * @throws Runner.Crash if the kernel crashes with no program running
         */
        JobResult orThrow() {
            if (result == null) {
                throw crash == null ? new GuestException(error) : new Runner.Crash(crash);
            }
            return result;
        }
    }

    @Override
    public String[] run() {
        Stop stop = () -> Boolean.parseBoolean(driver.call(""));
        List<Reply> replies = new ArrayList<>();
        Reply last = null;
        for (Job job : Codec.decode(encoded, Codec.Jobs.class).jobs()) {
            // The search ends at the first error, so the remaining jobs only repeat it.
            if (last == null || last.result != null) {
                last = run(job, stop);
            }
            replies.add(last);
        }
        return replies.stream().map(Codec::encode).toArray(String[]::new);
    }

    /** Starts again if QEMU fails: on a shared machine it may have been killed. */
    private Reply run(Job job, Stop stop) {
        for (int attempt = 1; ; attempt++) {
            try {
                JobResult result = stop.shouldStop() ? JobResult.empty() : shipment.run(job, stop);
                if (result.errors().isEmpty() || attempt == ATTEMPTS) {
                    return new Reply(result, "", null);
                }
            } catch (Runner.Crash crash) {
                return new Reply(null, "", crash.failure());
            } catch (IOException | SetupException e) {
                return new Reply(null, "setup failed on a worker: " + e.getMessage(), null);
            } catch (GuestException e) {
                if (attempt == ATTEMPTS) {
                    return new Reply(null, String.valueOf(e.getMessage()), null);
                }
            }
        }
    }
}
