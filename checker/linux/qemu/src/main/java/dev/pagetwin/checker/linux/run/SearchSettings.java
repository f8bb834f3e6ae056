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
 * How and where the search on a kernel runs.
 *
 * @param mirror where a worker of the cluster fetches QEMU, if it has none
 * @param userGaveSeed whether the user has chosen the seed
 * @param strategies the strategies that a check runs
 * @param resume the directory of {@code --resume}, or null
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
    /** The seed of a search without {@code --seed}, and of every index. */
    public static final long DEFAULT_SEED = 0;

    /** Returns an engine on the cluster, or else one that uses the VMs of {@code kernels} in this process. */
    Engine engine(Campaign campaign, Kernels kernels, RunContext context) {
        return engine(campaign, kernels, /* singleThreadedSteps= */ 0, context);
    }

    /** Like the method above, but an engine in this process uses only one thread for its first steps. */
    Engine engine(Campaign campaign, Kernels kernels, long singleThreadedSteps, RunContext context) {
        Cluster remote = cluster;
        int threads = threads(context);
        return remote == null
                ? new Engine.Threads(kernels, threads, singleThreadedSteps, context.stop())
                : new ClusterEngine(remote, threads, campaign, cache, mirror, context.stop());
    }

    /** How many jobs run at a time. */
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
