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
 * <p>A search divides its states by their hashes into <em>partitions</em>. A <em>shard</em> (called a slice in
 * {@code SparkSearch}) is a range of partitions that one Spark task works on.
 */
final class SparkCluster implements SearchCluster {
    /**
     * The least number of partitions. The search on threads uses the same number, so that both report the same traces.
     */
    private static final int PARTITIONS = 64;

    private static final int MAX_PARTITIONS = 1 << 12;

    /**
     * The shards for each local thread. The search is breadth first, and all tasks must finish one depth before the
     * next begins. With only one shard each, the faster threads would sit idle.
     */
    private static final int SHARDS_PER_THREAD = 2;

    private final JavaSparkContext spark;

    /** How a search protects its progress: whether checkpoints go to reliable storage, and how often. */
    private final SparkSearch.Safety safety;

    /** The directory for checkpoints, or null if there is none. */
    private final @Nullable Path directory;

    /** The most shards that a search may use. */
    private final int shards;

    /**
     * The shards with which a search starts. That is one shard, unless the user has given a number. The search may
     * split its shards until it has {@link #shards}.
     */
    private final int initialShards;

    private final int partitions;

    /**
     * A task may find that the code under test cannot be tested. Spark retries a failed task, and a retry that passes
     * would hide that. This listener remembers such a failure, and its {@code check} throws it.
     */
    private final RefusedTasks refusedTasks = new RefusedTasks();

    /** @param directory a private checkpoint directory, deleted on close; or null */
    SparkCluster(JavaSparkContext spark, ClusterOptions options, boolean local, @Nullable Path directory)
            throws ClusterException {
        this.spark = spark;
        spark.sc().addSparkListener(refusedTasks);
        Duration checkpointInterval = options.checkpointInterval();
        this.safety = new SparkSearch.Safety(
                /* reliable= */ directory != null, checkpointInterval == null ? Duration.ZERO : checkpointInterval);
        this.directory = directory;
        int defaultShards = local
                ? Math.min(roundUpToPowerOfTwo(SHARDS_PER_THREAD * spark.defaultParallelism()), PARTITIONS)
                : PARTITIONS;
        // The option is 0 unless the user has given --shards.
        this.shards = options.shards() > 0 ? options.shards() : defaultShards;
        this.initialShards = options.shards() > 0 ? shards : 1;
        this.partitions = Math.max(PARTITIONS, roundUpToPowerOfTwo(shards));
        if (shards > MAX_PARTITIONS) {
            throw new ClusterException("--shards: found " + shards + ", expected at most " + MAX_PARTITIONS);
        }
    }

    private static int roundUpToPowerOfTwo(int number) {
        // For example, 4 gives highestOneBit(7) = 4, and 5 gives highestOneBit(9) = 8.
        return Integer.highestOneBit(2 * number - 1);
    }

    /** Describes the cluster for the user. */
    @Override
    public String words() {
        return "spark " + spark.version() + " at " + spark.master() + ", " + (initialShards < shards ? "up to " : "")
                + Phrases.count(shards, "shard");
    }

    @Override
    public int shards() {
        return shards;
    }

    /** @throws IOException if a Spark job or a checkpoint fails */
    @Override
    public SearchResult explore(ModelSource source, ProgressListener observer) throws IOException {
        try {
            // The "order" describes this search to the executors.
            Workers.Order order = new Workers.Order(UUID.randomUUID(), source, partitions, initialShards);
            SearchResult result = new SparkSearch(spark, order, shards, safety).run(observer);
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
            // One task for each job. Spark needs at least one partition, even without jobs.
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
     * Runs on an executor. The job and its result travel as bytes, so that {@link ApplicationObjectStream} reads them.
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
     * looks through the causes. It returns a {@code ClusterException} as it is, and throws an unchecked exception from
     * pagetwin's own code directly. A failure of Spark itself is reduced to one line. Callers catch {@code Exception}
     * because Scala does not declare checked exceptions.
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
