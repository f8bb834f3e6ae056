package dev.pagetwin.checker.common.cluster;

import java.time.Duration;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * @param master the engine-specific master URL; null to use the engine's configuration
 * @param shards the number of shards, or 0 for the default; does not affect a search's counts
 * @param checkpoint a checkpoint directory shared by all nodes, or null
 * @param checkpointInterval the minimum interval between checkpoints; null if only jobs will run, which need none
 */
public record ClusterOptions(
        @Nullable String master,
        int shards,
        @Nullable String checkpoint,
        @Nullable Duration checkpointInterval,
        Map<String, String> conf) {}
