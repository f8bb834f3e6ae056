package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;

public record ClusterAndDesignName(SearchCluster cluster, DesignName design) {}
