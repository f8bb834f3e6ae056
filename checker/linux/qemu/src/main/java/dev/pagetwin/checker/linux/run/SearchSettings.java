package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.setup.KernelCache;
import dev.pagetwin.checker.linux.guest.setup.Mirror;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.ClusterEngine;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The user's options for how and where to search a kernel for failures. The tests run either in this process or on a
 * cluster of other machines.
 *
 * @param cache the directory of downloaded and built files
 * @param mirror where a machine of the cluster fetches QEMU, if it has none
 * @param userGaveSeed whether the user has chosen the random seed
 * @param strategies the kinds of test that {@code linux check} runs, such as races or fault injection
 * @param resume the directory in which {@code --resume} saves results, or null
 * @param cluster null to search in this process
 * @param rerunInstructions the lines of the report that say how to run the search again
 */
public record SearchSettings(
        KernelCache cache,
        Mirror mirror,
        boolean userGaveSeed,
        Set<Strategy> strategies,
        @Nullable Path resume,
        @Nullable Cluster cluster,
        List<String> rerunInstructions) {
    /**
     * The seed without {@code --seed} and {@code --for}. The search that records which calls reach each kernel function
     * always uses it.
     */
    public static final long DEFAULT_SEED = 0;

    /**
     * Returns an engine, which runs the search's tests in parallel.
     *
     * @param campaign describes the kernels to the machines of a cluster
     * @param kernels provides the VMs if there is no cluster
     */
    Engine engine(Campaign campaign, Kernels kernels, RunContext context) {
        return engine(campaign, kernels, /* singleThreadedSteps= */ 0, context);
    }

    /**
     * Like the method above. Without a cluster, the engine uses only one thread until it has done the work of
     * {@code singleThreadedSteps} average system calls, since each further thread must boot VMs of its own.
     */
    Engine engine(Campaign campaign, Kernels kernels, long singleThreadedSteps, RunContext context) {
        Cluster remote = cluster;
        int threads = threads(context);
        return remote == null
                ? new Engine.Threads(kernels, threads, singleThreadedSteps, context.stop())
                : new ClusterEngine(remote, threads, campaign, cache, mirror, context.stop());
    }

    /** How many tests run at a time: the number that the user has given, or else the number of cores. */
    public int threads(RunContext context) {
        Cluster remote = cluster;
        Integer given = context.threads();
        if (given != null) {
            return given;
        }
        return remote == null ? Runtime.getRuntime().availableProcessors() : remote.cores();
    }

    /** These settings without {@code --resume}. */
    public SearchSettings withoutResume() {
        return new SearchSettings(
                cache, mirror, userGaveSeed, strategies, /* resume= */ null, cluster, rerunInstructions);
    }
}
