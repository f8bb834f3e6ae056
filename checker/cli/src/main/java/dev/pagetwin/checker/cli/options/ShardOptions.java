package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The engine of a search of the model, and the number of parts into which a cluster divides that search. */
public final class ShardOptions {
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

    @Mixin
    private EngineOptions engine = new EngineOptions();

    @Option(
            names = "--shards",
            paramLabel = "N",
            converter = Converters.Count.class,
            description = "Spark partitions. More than 64 may give another trace of the same length. Default: up to "
                    + "twice the local threads, or 64 on a cluster; explore uses fewer while its levels are small.")
    private @Nullable Integer shards;

    public boolean isLocal() {
        return engine.isLocal();
    }

    public @Nullable SearchCluster connect() {
        return engine.connect(shards, null, null);
    }

    public @Nullable SearchCluster connect(@Nullable String checkpoint) {
        return engine.connect(shards, checkpoint, CHECKPOINT_INTERVAL);
    }
}
