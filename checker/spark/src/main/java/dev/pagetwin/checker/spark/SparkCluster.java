package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.Cluster.Job;
import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.common.stop.Unsupported;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.apache.hadoop.fs.Path;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkException;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A {@link Cluster} on a Spark context. A shard is what {@link SparkSearch} calls a slice: one task's range of hash
 * partitions.
 */
final class SparkCluster implements SearchCluster {
    /** The number affects which counterexample a search reports, so the search without Spark uses the same. */
    private static final int DEFAULT_PARTITIONS = 64;

    private static final int SHARD_LIMIT = 1 << 12;

    /**
     * All tasks must finish one depth before the next begins, so with one shard each, faster threads would sit idle.
     */
    private static final int SHARDS_PER_THREAD = 2;

    private final JavaSparkContext spark;

    private final Duration checkpointInterval;

    private final @Nullable Path directory;

    private final int maxShards;

    /** The number of shards with which a search starts: 1, unless the user has given {@code --shards}. */
    private final int initialShards;

    private final int partitions;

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
        return Integer.highestOneBit(2 * number - 1);
    }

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
            throw toIOExceptionOrRethrow(e);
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
            // Spark needs at least one task, even without jobs.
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
            throw toIOExceptionOrRethrow(e);
        }
    }

    @Override
    public int cores() {
        return spark.defaultParallelism();
    }

    @Override
    public Job<byte[]> share(byte[] data) {
        Broadcast<byte[]> shared = spark.broadcast(data);
        return shared::value;
    }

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

    /**
     * Rethrows an unchecked cause from pagetwin's own code, and otherwise returns a {@code ClusterException}. It takes
     * any {@code Exception}, because Spark's Scala does not declare checked ones.
     */
    private static IOException toIOExceptionOrRethrow(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClusterException known) {
                return known;
            }
            // A wrapper around a ClusterException is skipped: the next iteration returns that ClusterException.
            boolean isWrapper = cause.getCause() instanceof ClusterException;
            if (cause instanceof RuntimeException own && !isWrapper && isOurs(own)) {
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

    private static boolean isOurs(RuntimeException e) {
        StackTraceElement[] trace = e.getStackTrace();
        return trace.length > 0 && trace[0].getClassName().startsWith("dev.pagetwin.");
    }

    /**
     * Remembers whether a task has thrown {@link Unsupported}. Spark runs a failed task again, and a design that is not
     * deterministic may then pass, so the error would be lost.
     */
    private static final class RefusedTasks extends SparkListener {
        private volatile @Nullable String reason;

        @Override
        public void onTaskEnd(SparkListenerTaskEnd task) {
            if (task.reason() instanceof ExceptionFailure failure
                    && failure.className().equals(Unsupported.class.getName())) {
                reason = failure.description();
            }
        }

        /** @throws Unsupported if a task has thrown it */
        void check(JavaSparkContext spark) throws TimeoutException {
            spark.sc().listenerBus().waitUntilEmpty(TimeUnit.HOURS.toMillis(1));
            String refusal = reason;

            if (refusal != null) {
                throw new Unsupported(refusal);
            }
        }
    }

    /** Spark carries jobs and results only as bytes, so that pagetwin's own class loader can deserialise them. */
    private static final class SerialisedJobs {
        private SerialisedJobs() {}

        static byte[] run(byte[] job) {
            return serialise(((Job<?>) deserialise(job)).run());
        }

        static byte[] serialise(Object object) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
                out.writeObject(object);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return bytes.toByteArray();
        }

        static Object deserialise(byte[] bytes) {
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
                return Class.forName(
                        described.getName(), /* initialize= */ false, SerialisedJobs.class.getClassLoader());
            }
        }
    }
}
