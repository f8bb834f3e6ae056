package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.campaign.ClusterEngine;
import dev.pagetwin.checker.kernel.fetch.KernelCache;
import dev.pagetwin.checker.kernel.fetch.Mirror;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.vm.Vm;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.target.RunContext;
import java.nio.file.Path;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Where the search on a kernel starts and runs.
 *
 * @param mirror where a worker of the cluster fetches QEMU, if it has none
 * @param seeded whether the seed is fixed, so that the cached corpus is left alone
 * @param resume the directory of {@code --resume}, or null
 * @param cluster null to search in this process
 */
public record SearchSettings(
        KernelCache cache,
        Mirror mirror,
        boolean seeded,
        @Nullable Path resume,
        @Nullable Cluster cluster) {
    int width(RunContext context) {
        Integer threads = context.threads();
        if (threads != null) {
            return threads;
        }
        return cluster == null ? Runtime.getRuntime().availableProcessors() : cluster.cores();
    }

    int localThreads(RunContext context) {
        return cluster == null ? width(context) : Runtime.getRuntime().availableProcessors();
    }

    SearchSettings withFixedSeed() {
        return new SearchSettings(cache, mirror, true, resume, cluster);
    }

    /** For random programs, in rounds of at most so many sessions. */
    Search.Engine engine(int sessions, int threads, Vm.Image tested, Vm.@Nullable Image base) {
        return cluster == null
                ? new Search.Threads(sessions, threads, tested, base)
                : new ClusterEngine(cluster, sessions, cache, mirror);
    }

    /** Whether the same options give the same search again. */
    boolean repeatable(RunContext context) {
        return seeded && resume == null && context.budget().time() == null;
    }
}
