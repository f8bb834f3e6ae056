package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;

/** A cluster, and the name under which its workers load the design. */
public record ClusterAndDesignName(SearchCluster cluster, DesignName design) {}
