package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.explore.engine.ModelSource;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkException;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Cluster} backed by a Spark context. It runs exhaustive searches through {@link SparkSearch}, and independent
 * jobs, such as random tests, as one Spark task each.
 *
 * <p>A search divides the model's states by their hashes into a fixed number of <em>partitions</em>. A <em>shard</em>
 * is a range of partitions that one Spark task works on. A search may start with one shard, and split it as it grows.
 */
final class SparkCluster implements SearchCluster {
    /**
     * The minimum number of partitions. The partitions affect which counterexample a search reports. So the search
     * without Spark uses the same number, and both report the same counterexample.
     */
    private static final int MIN_PARTITIONS = 64;

    private static final int MAX_PARTITIONS = 1 << 12;

    /**
     * The number of shards for each thread, if Spark runs locally. The search is breadth first, and all tasks must
     * finish one depth before the next begins. With only one shard each, the faster threads would sit idle.
     */
    private static final int SHARDS_PER_THREAD = 2;

    private final JavaSparkContext spark;

    /** Whether a search writes checkpoints to a directory, and how often. */
    private final SparkSearch.Safety safety;

    /** The directory for checkpoints, or null if there is none. */
    private final @Nullable Path directory;

    /** The most shards that a search may use. */
    private final int maxShards;

    /** The number of shards with which a search starts: 1, unless the user has given {@code --shards}. */
    private final int initialShards;

    private final int partitions;

    /**
     * A task fails if it finds that the user's code cannot be tested. Spark retries a failed task, and a retry that
     * passes would hide the failure. This listener remembers the failure, and its {@code check} throws it.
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
        Duration checkpointInterval = options.checkpointInterval();
        this.safety = new SparkSearch.Safety(
                /* reliable= */ directory != null, checkpointInterval == null ? Duration.ZERO : checkpointInterval);
        this.directory = directory;
        int defaultShards = local
                ? Math.min(roundUpToPowerOfTwo(SHARDS_PER_THREAD * spark.defaultParallelism()), MIN_PARTITIONS)
                : MIN_PARTITIONS;
        boolean userGaveShards = options.shards() > 0;
        this.maxShards = userGaveShards ? options.shards() : defaultShards;
        this.initialShards = userGaveShards ? maxShards : 1;
        // Each shard needs at least one partition.
        this.partitions = Math.max(MIN_PARTITIONS, roundUpToPowerOfTwo(maxShards));
        if (maxShards > MAX_PARTITIONS) {
            throw new ClusterException("--shards: found " + maxShards + ", expected at most " + MAX_PARTITIONS);
        }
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
            Workers.Order description = new Workers.Order(UUID.randomUUID(), source, partitions, initialShards);
            SearchResult result = new SparkSearch(spark, description, maxShards, safety).run(observer);
            refusedTasks.check(spark);
            return result;
        } catch (Exception e) {
            throw toIOExceptionOrRethrow(e);
        }
    }

    /**
     * @throws IOException if the Spark job fails
     * @throws UncheckedIOException if a job cannot be serialised
     */
    @Override
    public <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException {
        List<byte[]> packed = new ArrayList<>();
        for (Job<T> job : jobs) {
            packed.add(serialise(job));
        }
        try {
            List<T> results = new ArrayList<>();
            // One task for each job. Spark needs at least one task, even without jobs.
            int tasks = Math.max(1, packed.size());
            List<byte[]> answers =
                    spark.parallelize(packed, tasks).map(SparkCluster::runJob).collect();
            for (byte[] answer : answers) {
                @SuppressWarnings("unchecked") // a Job<T> returns a T
                T result = (T) deserialise(answer);
                results.add(result);
            }
            refusedTasks.check(spark);
            return results;
        } catch (Exception e) {
            throw toIOExceptionOrRethrow(e);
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

    /**
     * Runs a job on an executor. Jobs and results are sent as byte arrays, so that {@link ApplicationObjectStream}
     * deserialises them with pagetwin's class loader.
     */
    private static byte[] runJob(byte[] job) {
        return serialise(((Job<?>) deserialise(job)).run());
    }

    private static byte[] serialise(Object object) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(object);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static Object deserialise(byte[] bytes) {
        try (ObjectInputStream in = new ApplicationObjectStream(new ByteArrayInputStream(bytes))) {
            return in.readObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Resolves classes from the application jar, which executors receive after they start. */
    private static final class ApplicationObjectStream extends ObjectInputStream {
        private ApplicationObjectStream(InputStream in) throws IOException {
            super(in);
        }

        /** @throws ClassNotFoundException if pagetwin's class loader lacks the class */
        @Override
        protected Class<?> resolveClass(ObjectStreamClass described) throws ClassNotFoundException {
            return Class.forName(described.getName(), /* initialize= */ false, SparkCluster.class.getClassLoader());
        }
    }

    /**
     * Turns the failure of a Spark job into the exception to throw. Spark wraps what a task throws, so this method
     * looks through the causes:
     *
     * <ul>
     *   <li>A {@code ClusterException} is returned as it is.
     *   <li>An unchecked exception from pagetwin's own code is thrown again.
     *   <li>A failure of Spark itself is returned as a {@code ClusterException} with a one-line message.
     * </ul>
     *
     * <p>The parameter is any {@code Exception} because Spark is written in Scala, which does not declare checked
     * exceptions.
     */
    private static IOException toIOExceptionOrRethrow(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClusterException known) {
                return known;
            }
            // A wrapper around a ClusterException is skipped: the next iteration returns that ClusterException.
            if (cause instanceof RuntimeException own && !(own.getCause() instanceof ClusterException) && isOurs(own)) {
                throw own;
            }
        }
        if (e instanceof SparkException || e instanceof IOException) {
            return new ClusterException("the cluster job failed: " + SparkEngine.firstLine(e));
        }
        if (e instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        return new IOException(e);
    }

    /** Whether pagetwin's own code has thrown the exception. */
    private static boolean isOurs(RuntimeException e) {
        StackTraceElement[] trace = e.getStackTrace();
        return trace.length > 0 && trace[0].getClassName().startsWith("dev.pagetwin.");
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
