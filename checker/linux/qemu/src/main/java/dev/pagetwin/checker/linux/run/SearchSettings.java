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
 * The user's options for how and where to search.
 *
 * @param mirror where a machine of the cluster fetches QEMU, if it has none
 * @param resume the directory in which {@code --resume} saves results, or null
 * @param cluster null to search in this process
 */
public record SearchSettings(
        KernelCache cache,
        Mirror mirror,
        boolean userGaveSeed,
        Set<Strategy> strategies,
        @Nullable Path resume,
        @Nullable Cluster cluster,
        List<String> rerunInstructions) {
    /** The seed without {@code --seed} and {@code --for}. The search for the index always uses it. */
    public static final long DEFAULT_SEED = 0;

    /** {@code campaign} describes the kernels to a cluster, and {@code kernels} provides the VMs without one. */
    Engine engine(Campaign campaign, Kernels kernels, RunContext context) {
        return engine(campaign, kernels, /* singleThreadedSteps= */ 0, context);
    }

    /**
     * A local engine keeps to one thread for {@code singleThreadedSteps}, since each further one must boot its own VMs.
     */
    Engine engine(Campaign campaign, Kernels kernels, long singleThreadedSteps, RunContext context) {
        Cluster remote = cluster;
        int threads = threads(context);
        return remote == null
                ? new Engine.Threads(kernels, threads, singleThreadedSteps, context.stop())
                : new ClusterEngine(remote, threads, campaign, cache, mirror, context.stop());
    }

    public int threads(RunContext context) {
        Cluster remote = cluster;
        Integer given = context.threads();
        if (given != null) {
            return given;
        }
        return remote == null ? Runtime.getRuntime().availableProcessors() : remote.cores();
    }

    public SearchSettings withoutResume() {
        return new SearchSettings(
                cache, mirror, userGaveSeed, strategies, /* resume= */ null, cluster, rerunInstructions);
    }
}
