package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.hadoop.fs.Path;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Cluster} backed by a Spark context. It runs exhaustive searches through {@link SparkSearch}, and independent
 * jobs, such as random tests, as one Spark task each.
 *
 * <p>A search divides the model's states by their hashes into a fixed number of <em>partitions</em>. A <em>shard</em>
 * is a range of partitions that one Spark task works on; {@code SparkSearch} calls it a slice. A search may start with
 * one shard, and split it as it grows.
 */
final class SparkCluster implements SearchCluster {
    /**
     * The number of partitions, unless the user asks for more shards than this. The number affects which counterexample
     * a search reports, so the search without Spark uses the same number.
     */
    private static final int DEFAULT_PARTITIONS = 64;

    /** The most shards that the user may ask for. */
    private static final int SHARD_LIMIT = 1 << 12;

    /**
     * The number of shards for each thread, if Spark runs locally. The search is breadth first, and all tasks must
     * finish one depth before the next begins. With only one shard each, the faster threads would sit idle.
     */
    private static final int SHARDS_PER_THREAD = 2;

    private final JavaSparkContext spark;

    /** The minimum time between two checkpoints of a search's states. */
    private final Duration checkpointInterval;

    /** The directory for checkpoints, or null if there is none. */
    private final @Nullable Path directory;

    /** The most shards that a search may use. */
    private final int maxShards;

    /** The number of shards with which a search starts: 1, unless the user has given {@code --shards}. */
    private final int initialShards;

    private final int partitions;

    /**
     * A task fails if it finds that the user's code cannot be tested. Spark retries a failed task, and a retry that
     * passes would hide the failure. This listener remembers the failure, so that it can be thrown later.
     */
    private final RefusedTasks refusedTasks = new RefusedTasks();

    /**
     * @param local whether the executors are threads of this process
     * @param directory a private checkpoint directory, deleted on close; or null
     */
    SparkCluster(JavaSparkContext spark, ClusterOptions options, boolean local, @Nullable Path directory)
            throws ClusterException {
        this.spark = spark;
        spark.sc().addSparkListener(refusedTasks);
        Duration interval = options.checkpointInterval();
        this.checkpointInterval = interval == null ? Duration.ZERO : interval;
        this.directory = directory;
        boolean userGaveShards = options.shards() > 0;
        this.maxShards = userGaveShards ? options.shards() : defaultMaxShards(spark, local);
        this.initialShards = userGaveShards ? maxShards : 1;
        // Each shard needs at least one partition.
        this.partitions = Math.max(DEFAULT_PARTITIONS, roundUpToPowerOfTwo(maxShards));
        if (maxShards > SHARD_LIMIT) {
            throw new ClusterException("--shards: found " + maxShards + ", expected at most " + SHARD_LIMIT);
        }
    }

    private static int defaultMaxShards(JavaSparkContext spark, boolean local) {
        if (!local) {
            return DEFAULT_PARTITIONS;
        }
        int threads = spark.defaultParallelism();
        return Math.min(roundUpToPowerOfTwo(SHARDS_PER_THREAD * threads), DEFAULT_PARTITIONS);
    }

    private static int roundUpToPowerOfTwo(int number) {
        // For example, 4 gives highestOneBit(7) = 4, and 5 gives highestOneBit(9) = 8.
        return Integer.highestOneBit(2 * number - 1);
    }

    /** Describes the cluster for the user. */
    @Override
    public String words() {
        return "spark " + spark.version() + " at " + spark.master() + ", " + (initialShards < maxShards ? "up to " : "")
                + Phrases.count(maxShards, "shard");
    }

    @Override
    public int shards() {
        return maxShards;
    }

    /** @throws IOException if a Spark job or a checkpoint fails */
    @Override
    public SearchResult explore(ModelSource source, ProgressListener observer) throws IOException {
        try {
            SearchDescription description = new SearchDescription(UUID.randomUUID(), source, partitions, initialShards);
            Checkpointer checkpointer = new Checkpointer(/* hasDirectory= */ directory != null, checkpointInterval);
            SearchResult result = new SparkSearch(spark, description, maxShards, checkpointer).run(observer);
            refusedTasks.check(spark);
            return result;
        } catch (Exception e) {
            throw SparkFailures.toIOExceptionOrRethrow(e);
        }
    }

    /**
     * @throws IOException if the Spark job fails
     * @throws UncheckedIOException if a job cannot be serialised
     */
    @Override
    public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
        List<byte[]> serialisedJobs = new ArrayList<>();
        for (Job<T> job : jobs) {
            serialisedJobs.add(SerialisedJobs.serialise(job));
        }
        try {
            List<T> results = new ArrayList<>();
            // One task for each job. Spark needs at least one task, even without jobs.
            int tasks = Math.max(1, serialisedJobs.size());
            List<byte[]> serialisedResults = spark.parallelize(serialisedJobs, tasks)
                    .map(SerialisedJobs::run)
                    .collect();
            for (byte[] bytes : serialisedResults) {
                @SuppressWarnings("unchecked") // a Job<T> returns a T
                T result = (T) SerialisedJobs.deserialise(bytes);
                results.add(result);
            }
            refusedTasks.check(spark);
            return results;
        } catch (Exception e) {
            throw SparkFailures.toIOExceptionOrRethrow(e);
        }
    }

    @Override
    public int cores() {
        return spark.defaultParallelism();
    }

    /** Sends data to each executor once. Returns a small job that yields the data there. */
    @Override
    public Job<byte[]> share(byte[] data) {
        Broadcast<byte[]> shared = spark.broadcast(data);
        return shared::value;
    }

    /** Opens a channel through which jobs can send a message to this process. The handler gives the reply. */
    @Override
    public Callback callback(UnaryOperator<String> handler) {
        return Callbacks.open(handler);
    }

    /** @throws UncheckedIOException if the checkpoint directory cannot be deleted; Spark is stopped anyway */
    @Override
    public void close() {
        try {
            if (directory != null) {
                directory.getFileSystem(spark.hadoopConfiguration()).delete(directory, /* recursive= */ true);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            spark.stop();
        }
    }
}
