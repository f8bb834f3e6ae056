package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.cluster.ClusterException;
import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.random.cluster.ClusterProvider;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** Says where a search runs, in this process or on Spark, and connects to the cluster. */
public final class EngineOptions {
    private static final String LOCAL = "local";
    private static final String SPARK = "spark";

    @Option(
            names = "--engine",
            paramLabel = "NAME",
            defaultValue = LOCAL,
            description = "local (default) or spark, which needs a checkout.")
    private String engine = LOCAL;

    @Option(
            names = "--master",
            paramLabel = "URL",
            description = "Spark master, such as spark://host:7077. Default: that of spark-submit, else local[2].")
    private @Nullable String master;

    @Option(names = "--conf", paramLabel = "KEY=VALUE", description = "A Spark setting. Repeatable.")
    private List<String> conf = new ArrayList<>();

    public boolean isLocal() {
        return engine.equals(LOCAL);
    }

    /**
     * Returns null for a local search.
     *
     * @throws BadInput if the engine is unknown or not built, its options are invalid, or the cluster cannot be reached
     */
    public @Nullable SearchCluster connect() {
        return connect(/* shards= */ null, /* checkpoint= */ null, /* checkpointInterval= */ null);
    }

    /**
     * Returns null for a local search.
     *
     * @param shards the number of partitions, or null for the default
     * @param checkpoint a directory that all workers can reach, in which the search saves its state; or null
     * @param checkpointInterval the minimum time between two checkpoints, or null if the search needs none
     * @throws BadInput if the engine is unknown or not built, its options are invalid, or the cluster cannot be reached
     */
    public @Nullable SearchCluster connect(
            @Nullable Integer shards, @Nullable String checkpoint, @Nullable Duration checkpointInterval) {
        if (isLocal()) {
            rejectSparkOptions(shards);
            return null;
        }
        if (!engine.equals(SPARK)) {
            throw new BadInput("--engine " + engine + ": no such engine; use local or spark");
        }
        // Spark is an optional module, which the launcher script builds in a checkout of the repository.
        ClusterProvider spark = ClusterProvider.named(engine);
        if (spark == null) {
            throw new BadInput("--engine " + engine
                    + ": this build has no Spark; run checker/pagetwin of a checkout, which builds it");
        }
        try {
            // 0 shards selects the default.
            return spark.connect(new ClusterOptions(
                    master, shards == null ? 0 : shards, checkpoint, checkpointInterval, sparkSettings()));
        } catch (ClusterException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }

    private void rejectSparkOptions(@Nullable Integer shards) {
        if (master != null) {
            throw needsSpark("--master");
        }
        if (shards != null) {
            throw needsSpark("--shards");
        }
        if (!conf.isEmpty()) {
            throw needsSpark("--conf");
        }
    }

    private static BadInput needsSpark(String option) {
        return new BadInput(option + ": needs --engine spark");
    }

    private Map<String, String> sparkSettings() {
        Map<String, String> settings = new LinkedHashMap<>();
        for (String setting : conf) {
            int equalsSign = setting.indexOf('=');
            if (equalsSign < 1) {
                throw new BadInput("--conf " + setting + ": expected KEY=VALUE");
            }
            settings.put(setting.substring(0, equalsSign), setting.substring(equalsSign + 1));
        }
        return settings;
    }
}
