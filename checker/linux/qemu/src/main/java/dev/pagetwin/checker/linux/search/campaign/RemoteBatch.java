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
 * A task of the cluster, which runs some {@link Job}s and returns a {@link Reply} for each, as JSON.
 *
 * @param encoded the JSON of a {@link Codec.Jobs}
 * @param driver answers {@code "true"} or {@code "false"}: whether a stop is requested
 */
record RemoteBatch(Shipment shipment, String encoded, Cluster.Callback driver) implements Cluster.Job<String[]> {
    private static final long serialVersionUID = 1L;
    private static final int ATTEMPTS = 3;

    /** Exactly one component is set: the result, an error of QEMU or the setup, or a crash outside any program. */
    record Reply(
            @Nullable JobResult result,
            String error,
            @Nullable Failure crash) {
        /**
         * @throws GuestException if QEMU or the worker's setup has failed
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
            // The search ends at the first error, so later jobs are not run, and get the same reply.
            if (last == null || last.result != null) {
                last = run(job, stop);
            }
            replies.add(last);
        }
        return replies.stream().map(Codec::encode).toArray(String[]::new);
    }

    /** Tries again if QEMU fails, since it may just have been killed on a shared machine. */
    private Reply run(Job job, Stop stop) {
        for (int attempt = 1; ; attempt++) {
            try {
                JobResult result = stop.shouldStop() ? JobResult.empty() : shipment.run(job, stop);
                if (result.errors().isEmpty() || attempt == ATTEMPTS) {
                    return new Reply(result, /* error= */ "", /* crash= */ null);
                }
            } catch (Runner.Crash crash) {
                return new Reply(/* result= */ null, /* error= */ "", crash.failure());
            } catch (IOException | SetupException e) {
                return new Reply(/* result= */ null, "setup failed on a worker: " + e.getMessage(), /* crash= */ null);
            } catch (GuestException e) {
                if (attempt == ATTEMPTS) {
                    return new Reply(/* result= */ null, String.valueOf(e.getMessage()), /* crash= */ null);
                }
            }
        }
    }
}
