package dev.pagetwin.checker.kernel.campaign;

import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.explore.Engine;
import dev.pagetwin.checker.kernel.explore.Expansion;
import dev.pagetwin.checker.kernel.explore.Job;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.stop.Stop;
import java.io.IOException;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Some jobs of a breadth-first search on a worker.
 *
 * @param encoded a {@link Batch}
 * @param driver answers {@code true} after a stop
 */
record ExpansionJob(Shipment shipment, String encoded, Cluster.Callback driver) implements Cluster.Job<String> {
    private static final long serialVersionUID = 1L;

    record Batch(List<Job> jobs) {}

    /** {@code crash} is a crash of the kernel with no program running. */
    private record Reply(
            List<Expansion> results,
            @Nullable String error,
            @Nullable Failure crash) {}

    /** Decodes what {@link #run()} returned. May throw what a local search does. */
    static List<Expansion> results(String text) {
        Reply reply = Codec.decode(text, Reply.class);
        Failure crash = reply.crash();
        String error = reply.error();
        if (crash != null) {
            throw new Runner.Crash(crash);
        }
        if (error != null) {
            throw new GuestException(error);
        }
        return reply.results();
    }

    @Override
    public String run() {
        List<Job> jobs = Codec.decode(encoded, Batch.class).jobs();
        Stop stop = () -> Boolean.parseBoolean(driver.call(""));
        try {
            return Codec.encode(new Reply(shipment.use(stop, campaign -> expand(campaign, jobs, stop)), null, null));
        } catch (Runner.Crash crash) {
            return Codec.encode(new Reply(List.of(), null, crash.failure()));
        } catch (GuestException e) {
            return Codec.encode(new Reply(List.of(), e.getMessage(), null));
        } catch (IOException | SetupException e) {
            return Codec.encode(new Reply(List.of(), "setup failed on a worker: " + e.getMessage(), null));
        }
    }

    private static List<Expansion> expand(Campaign campaign, List<Job> jobs, Stop stop) {
        VmConfig unpatched = campaign.base();
        try (VmPool tested = new VmPool(campaign.vm());
                @Nullable VmPool base = unpatched == null ? null : new VmPool(unpatched)) {
            Kernels kernels = new Kernels(campaign.kernel(), campaign.vm().marks(), tested, base);
            return jobs.stream()
                    .map(job -> expand(kernels, job, stop.requested()))
                    .toList();
        }
    }

    /** Starts again if QEMU fails: on a shared machine it may have been killed. */
    private static Expansion expand(Kernels kernels, Job job, boolean stopped) {
        for (int attempt = 1; ; attempt++) {
            try (Engine.Results results =
                    Engine.threads(kernels, 1, () -> stopped).run(List.of(job))) {
                return results.next();
            } catch (GuestException e) {
                if (attempt == SessionJob.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
