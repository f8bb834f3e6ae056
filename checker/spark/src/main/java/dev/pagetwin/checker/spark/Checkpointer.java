package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Slice;
import java.time.Duration;
import org.apache.spark.api.java.JavaRDD;

/**
 * Checkpoints a {@link SparkSearch}, so that a failed executor does not cost the whole search: the parent links at
 * every level, and the large slices only now and then. Without a directory, it only cuts the slices' lineage.
 */
final class Checkpointer {
    /** If a level that checkpoints the slices takes time t, the next such level waits at least this factor times t. */
    private static final int INTERVAL_FACTOR = 5;

    /** Without a checkpoint directory, the executors must run in the driver's process. */
    private final boolean hasDirectory;

    private final Duration minInterval;

    private long lastCheckpointNanos = System.nanoTime();
    private long lastDurationNanos;

    // About the level that is being computed.
    private long levelStartNanos;
    private boolean levelCheckpointsSlices;

    Checkpointer(boolean hasDirectory, Duration minInterval) {
        this.hasDirectory = hasDirectory;
        this.minInterval = minInterval;
    }

    /** Only marks the RDDs. Spark writes the checkpoints when it computes the level. */
    void beforeLevel(JavaRDD<Slice> slices, JavaRDD<byte[][]> links) {
        levelStartNanos = System.nanoTime();
        levelCheckpointsSlices = hasDirectory && isDue(levelStartNanos);
        if (hasDirectory) {
            links.checkpoint();
        } else {
            // Only cut the lineage, which would otherwise grow with each level.
            slices.rdd().localCheckpoint();
        }
        if (levelCheckpointsSlices) {
            slices.checkpoint();
        }
    }

    void afterLevel() {
        if (levelCheckpointsSlices) {
            lastCheckpointNanos = System.nanoTime();
            lastDurationNanos = lastCheckpointNanos - levelStartNanos;
        }
    }

    private boolean isDue(long nowNanos) {
        long intervalNanos = Math.max(minInterval.toNanos(), INTERVAL_FACTOR * lastDurationNanos);
        return nowNanos - lastCheckpointNanos >= intervalNanos;
    }
}
