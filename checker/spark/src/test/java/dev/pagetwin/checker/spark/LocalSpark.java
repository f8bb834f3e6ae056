package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** Spark with two threads of this process: one at a time, kept from test to test. */
public final class LocalSpark implements Closeable {
    private final int shards;
    private SearchCluster cluster;

    /** Connects lazily. With 0 shards, their number follows the size of a level. */
    public LocalSpark(int shards) {
        this.shards = shards;
    }

    public SearchCluster cluster() throws IOException {
        if (cluster == null) {
            cluster = new SparkEngine()
                    .connect(new ClusterOptions("local[2]", shards, null, Duration.ofSeconds(10), Map.of()));
        }
        return cluster;
    }

    @Override
    public void close() {
        if (cluster != null) {
            cluster.close();
            cluster = null;
        }
    }
}
