package dev.pagetwin.checker.cli.run;

import dev.pagetwin.checker.model.search.DesignName;
import dev.pagetwin.checker.model.search.cluster.SearchCluster;

/** A cluster, and the name under which its workers load the design. */
public record Remote(SearchCluster cluster, DesignName design) {}
