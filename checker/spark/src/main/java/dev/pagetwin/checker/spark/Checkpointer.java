package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Slice;
import java.time.Duration;
import org.apache.spark.api.java.JavaRDD;

/**
 * Decides what a {@link SparkSearch} checkpoints, so that Spark need not recompute the whole search when an executor
 * fails. The search is breadth first, and each depth is a <em>level</em>. A level produces two RDDs. The parent links,
 * which say from which state each new state was reached, are checkpointed at every level. The {@link Slice}s, which
 * hold the states, are large, and so are checkpointed only now and then. Without a checkpoint directory, only the
 * lineage of the slices is cut.
 */
final class Checkpointer {
    /** If a level that checkpoints the slices takes time t, the next such level waits at least this factor times t. */
    private static final int INTERVAL_FACTOR = 5;

    /** Whether there is a checkpoint directory. Without one, the executors must run in the driver's process. */
    private final boolean hasDirectory;

    /** The minimum time between two checkpoints of the slices. */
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

    /** Marks the RDDs of a level for checkpointing. Spark writes the checkpoints when it computes the level. */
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

    /** Notes how long the level has taken, if it has checkpointed the slices. */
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
