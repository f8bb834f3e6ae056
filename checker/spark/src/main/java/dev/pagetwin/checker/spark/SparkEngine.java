package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.model.random.cluster.ClusterProvider;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URISyntaxException;
import java.security.CodeSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.serializer.KryoSerializer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Connects to Spark for {@code --engine spark}. Spark tends to retry or wait in silence when a cluster is unusable, so
 * this class tests the master and the executors first.
 */
public final class SparkEngine implements ClusterProvider {
    private static final String DEFAULT_MASTER = "local[2]";
    private static final String LOG_CONFIG_RESOURCE = "dev/pagetwin/checker/spark/log4j2.properties";
    private static final String LOG_CONFIG_PROPERTY = "log4j2.configurationFile";

    private static final Pattern STANDALONE_MASTER = Pattern.compile("spark://([^:,/]+):(\\d{1,5})");

    private static final int CONNECT_TIMEOUT_MILLIS = 5000;
    private static final String EXECUTOR_WAIT_SETTING = "spark.scheduler.maxRegisteredResourcesWaitingTime";

    /** Default Spark settings; the user can override them. */
    private static final Map<String, String> DEFAULT_SETTINGS = Map.of(
            "spark.app.name", "pagetwin",
            "spark.ui.enabled", "false",
            "spark.log.level", "OFF",
            "spark.serializer", KryoSerializer.class.getName(),
            "spark.kryo.registrator", WordSerializers.class.getName(),
            // The messages between tasks never get this large, but the statistics that a task reports can.
            "spark.kryoserializer.buffer.max", "512m",
            // Write shuffle output once, instead of one file per RDD partition followed by a merge.
            "spark.shuffle.sort.bypassMergeThreshold", "1",
            "spark.task.maxFailures", "8",
            "spark.stage.maxConsecutiveAttempts", "16",
            "spark.cleaner.referenceTracking.cleanCheckpoints", "true");

    @Override
    public String name() {
        return "spark";
    }

    /**
     * @throws ClusterException if the master cannot be used, no executor starts, there are too many shards, or a needed
     *     checkpoint directory is missing or unusable
     */
    @Override
    public SearchCluster connect(ClusterOptions options) throws ClusterException {
        if (System.getProperty(LOG_CONFIG_PROPERTY) == null) {
            System.setProperty(LOG_CONFIG_PROPERTY, LOG_CONFIG_RESOURCE);
        }
        SparkConf conf = configuration(options);
        String master = conf.get("spark.master");
        // A remote executor can fail, so its checkpoints must go to a shared directory.
        boolean wantsCheckpoints = options.checkpointInterval() != null;
        boolean hasCheckpointDirectory = options.checkpoint() != null;
        if (!isLocal(master) && wantsCheckpoints && !hasCheckpointDirectory) {
            throw new ClusterException("--master " + master + ": needs --checkpoint, with a directory that all of its "
                    + "nodes share, to recover from executor failures");
        }
        checkReachable(master);
        JavaSparkContext spark = open(conf, master);
        boolean connected = false;
        try {
            if (!isLocal(master)) {
                checkExecutors(spark, master);
            }
            SparkCluster cluster =
                    new SparkCluster(spark, options, isLocal(master), createCheckpointDirectory(spark, options));
            connected = true;
            return cluster;
        } finally {
            if (!connected) {
                spark.stop();
            }
        }
    }

    /** Whether the executors run in this process, and so cannot fail independently. */
    private static boolean isLocal(String master) {
        return master.equals("local") || master.startsWith("local[");
    }

    private static SparkConf configuration(ClusterOptions options) throws ClusterException {
        SparkConf conf = new SparkConf();
        options.conf().forEach(conf::set);
        DEFAULT_SETTINGS.forEach(conf::setIfMissing);
        conf.set("spark.plugins", Callbacks.class.getName() + "," + conf.get("spark.plugins", ""));
        String usersMaster = options.master();
        if (usersMaster != null) {
            conf.setMaster(usersMaster);
        }
        conf.setIfMissing("spark.master", DEFAULT_MASTER);
        String master = conf.get("spark.master");
        // If the master is on this machine, the driver need only listen on the loopback address.
        if (isLocal(master) || master.startsWith("spark://127.0.0.1:")) {
            conf.setIfMissing("spark.driver.host", "127.0.0.1");
            conf.setIfMissing("spark.driver.bindAddress", "127.0.0.1");
        }
        if (isLocal(master)) {
            // Local shuffle output is read back immediately and never crosses the network.
            conf.setIfMissing("spark.shuffle.compress", "false");
        } else if (ownCodeLocation().endsWith(".jar")) {
            // A directory of classes cannot be sent to the remote executors.
            conf.setIfMissing("spark.jars", ownCodeLocation());
        }
        return conf;
    }

    private static String ownCodeLocation() throws ClusterException {
        CodeSource source = SparkEngine.class.getProtectionDomain().getCodeSource();
        if (source == null) {
            return "";
        }
        try {
            return new File(source.getLocation().toURI()).getPath();
        } catch (URISyntaxException | IllegalArgumentException e) {
            throw new ClusterException("cannot locate the pagetwin jar: " + e.getMessage());
        }
    }

    /** Spark would retry an unreachable master for a minute, and then exit the process. */
    private static void checkReachable(String master) throws ClusterException {
        Matcher address = STANDALONE_MASTER.matcher(master);
        if (!address.matches()) {
            return;
        }
        try (Socket socket = new Socket()) {
            String host = String.valueOf(address.group(1));
            int port = Integer.parseInt(String.valueOf(address.group(2)));
            socket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MILLIS);
        } catch (IOException | IllegalArgumentException e) {
            throw new ClusterException("--master " + master + ": no master answers (" + firstLine(e) + ")");
        }
    }

    /** Runs one empty task with a timeout: Spark would wait for ever, in silence, for executors that cannot start. */
    private static void checkExecutors(JavaSparkContext spark, String master) throws ClusterException {
        long seconds = spark.getConf().getTimeAsSeconds(EXECUTOR_WAIT_SETTING, "30s");
        try {
            spark.parallelize(List.of(0), /* numSlices= */ 1)
                    .foreachAsync(_ -> {})
                    .get(seconds, TimeUnit.SECONDS);
        } catch (TimeoutException _) {
            throw new ClusterException("--master " + master + ": no executor has started after " + seconds
                    + " s; see the workers' logs and their free cores and memory, or raise " + EXECUTOR_WAIT_SETTING);
        } catch (ExecutionException | IllegalStateException e) {
            throw new ClusterException("--master " + master + ": the executors cannot start ("
                    + firstLine(Objects.requireNonNullElse(e.getCause(), e))
                    + "); see the workers' logs");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new ClusterException("--master " + master + ": interrupted while waiting for an executor");
        }
    }

    private static JavaSparkContext open(SparkConf conf, String master) throws ClusterException {
        try {
            return new JavaSparkContext(conf);
        } catch (RuntimeException e) {
            throw new ClusterException("--master " + master + ": cannot be used, " + firstLine(e));
        } catch (Exception e) {
            // SparkException is checked, but Scala does not declare it, so Java forbids a catch clause for it.
            if (e instanceof SparkException) {
                throw new ClusterException("--master " + master + ": cannot be used, " + firstLine(e));
            }
            throw new IllegalStateException(e);
        }
    }

    private static @Nullable Path createCheckpointDirectory(JavaSparkContext spark, ClusterOptions options)
            throws ClusterException {
        String wanted = options.checkpoint();
        if (wanted == null) {
            return null;
        }
        try {
            Path directory = new Path(wanted);
            FileSystem files = directory.getFileSystem(spark.hadoopConfiguration());
            Path own = new Path(
                    files.makeQualified(directory), "pagetwin-" + spark.sc().applicationId());
            if (!files.mkdirs(own)) {
                throw new ClusterException("--checkpoint " + wanted + ": cannot create the directory");
            }
            spark.setCheckpointDir(own.toString());
            return own;
        } catch (ClusterException e) {
            // This is an IOException too, and must not be wrapped by the next clause.
            throw e;
        } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
            throw new ClusterException("--checkpoint " + wanted + ": cannot be used, " + firstLine(e));
        }
    }

    static String firstLine(Throwable e) {
        String message =
                String.valueOf(e.getMessage()).strip().lines().findFirst().orElse("");
        return message.isEmpty() || message.equals("null")
                ? e.getClass().getSimpleName().toLowerCase(Locale.ROOT)
                : message;
    }
}
