package dev.pagetwin.checker.model.random.cluster;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import java.io.IOException;

/** A cluster that can also run an exhaustive search. */
public interface SearchCluster extends Cluster {
    /**
     * Runs an exhaustive search, with the same counts as on threads.
     *
     * @throws ClusterException if a job fails on the cluster
     * @throws IOException if the cluster fails in another way
     */
    SearchResult explore(ModelSource source, ProgressListener observer) throws IOException;
}
