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

/** A {@link Cluster} backed by a Spark context. */
final class SparkCluster implements SearchCluster {
    /** Matches the local engine, so that both report the same traces. */
    private static final int PARTITIONS = 64;

    private static final int MAX_PARTITIONS = 1 << 12;

    private final JavaSparkContext spark;
    private final SparkSearch.Safety safety;
    private final @Nullable Path directory;
    private final int shards;
    private final int firstShards;
    private final int partitions;
    private final RefusedTasks refusedTasks = new RefusedTasks();

    /** @param directory a private checkpoint directory, deleted on close; or null */
    SparkCluster(JavaSparkContext spark, ClusterOptions terms, boolean local, @Nullable Path directory)
            throws ClusterException {
        this.spark = spark;
        spark.sc().addSparkListener(refusedTasks);
        Duration checkpointInterval = terms.checkpointInterval();
        this.safety = new SparkSearch.Safety(
                directory != null, checkpointInterval == null ? Duration.ZERO : checkpointInterval);
        this.directory = directory;
        // With one shard per thread, threads would idle at the end of each level.
        int enough =
                local ? Math.min(Integer.highestOneBit(4 * spark.defaultParallelism() - 1), PARTITIONS) : PARTITIONS;
        this.shards = terms.shards() > 0 ? terms.shards() : enough;
        this.firstShards = terms.shards() > 0 ? shards : 1;
        this.partitions = Math.max(PARTITIONS, Integer.highestOneBit(2 * shards - 1));
        if (shards > MAX_PARTITIONS) {
            throw new ClusterException("--shards: found " + shards + ", expected at most " + MAX_PARTITIONS);
        }
    }

    @Override
    public String words() {
        return "spark " + spark.version() + " at " + spark.master() + ", " + (firstShards < shards ? "up to " : "")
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
            Workers.Order order = new Workers.Order(UUID.randomUUID(), source, partitions, firstShards);
            SearchResult result = new SparkSearch(spark, order, shards, safety).run(observer);
            refusedTasks.check(spark);
            return result;
        } catch (Exception e) {
            throw thrown(e);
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
            packed.add(bytes(job));
        }
        try {
            List<T> results = new ArrayList<>();
            for (byte[] answer : spark.parallelize(packed, Math.max(1, packed.size()))
                    .map(SparkCluster::runJob)
                    .collect()) {
                @SuppressWarnings("unchecked") // a Job<T> returns a T
                T result = (T) object(answer);
                results.add(result);
            }
            refusedTasks.check(spark);
            return results;
        } catch (Exception e) {
            throw thrown(e);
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

    private static byte[] runJob(byte[] job) {
        return bytes(((Job<?>) object(job)).run());
    }

    private static byte[] bytes(Object object) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(object);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static Object object(byte[] bytes) {
        try (ObjectInputStream in = new Reader(new ByteArrayInputStream(bytes))) {
            return in.readObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Resolves classes from the application jar, which executors receive after they start. */
    private static final class Reader extends ObjectInputStream {
        private Reader(InputStream in) throws IOException {
            super(in);
        }

        /** @throws ClassNotFoundException if pagetwin's class loader lacks the class */
        @Override
        protected Class<?> resolveClass(ObjectStreamClass described) throws ClassNotFoundException {
            return Class.forName(described.getName(), false, SparkCluster.class.getClassLoader());
        }
    }

    /** Unwraps our own exceptions and reduces Spark's to one line. Scala does not declare checked exceptions. */
    private static IOException thrown(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClusterException known) {
                return known;
            }
            if (cause instanceof RuntimeException own && !(own.getCause() instanceof ClusterException) && isOurs(own)) {
                throw own;
            }
        }
        if (e instanceof SparkException || e instanceof IOException) {
            return new ClusterException("the cluster job failed: " + SparkEngine.line(e));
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

    /** @throws UncheckedIOException if the checkpoint directory cannot be deleted; Spark is stopped anyway */
    @Override
    public void close() {
        try {
            if (directory != null) {
                directory.getFileSystem(spark.hadoopConfiguration()).delete(directory, true);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            spark.stop();
        }
    }
}
