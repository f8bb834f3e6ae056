package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Converters;
import dev.pagetwin.checker.cli.options.EngineOptions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.check.Explorer;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** Threads and checkpoints of an exhaustive search. */
final class SearchOptions {
    private static final int DEFAULT_WORKERS = 2;
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description =
                    "Search threads; state counts do not depend on them. Default: 2, or one per CPU for a kernel.")
    private @Nullable Integer workers;

    @Option(
            names = "--checkpoint",
            paramLabel = "DIR",
            description = "For a kernel: save each result in DIR. For a model on Spark: a directory that all workers "
                    + "reach, to recover from a lost one.")
    private @Nullable String checkpoint;

    @Option(names = "--resume", paramLabel = "DIR", description = "For a kernel: continue from the checkpoint in DIR.")
    private @Nullable Path resume;

    String words(@Nullable SearchCluster cluster) {
        return cluster != null ? cluster.words() : workers() + (workers() == 1 ? " thread" : " threads");
    }

    @Nullable
    Integer threads() {
        return workers;
    }

    /** Where the search of a kernel keeps each result, or null. Throws {@link BadInput} if it cannot. */
    @Nullable
    Path journal() {
        Path saved = resume;
        String fresh = checkpoint;
        if (saved != null) {
            checkResume(saved);
        }
        Path directory = fresh == null ? saved : Path.of(fresh);
        if (directory != null) {
            Output.checkWritable(directory);
        }
        return directory;
    }

    private void checkResume(Path directory) {
        if (checkpoint != null) {
            throw new BadInput("--resume: cannot be used with --checkpoint");
        }
        if (!Files.isDirectory(directory)) {
            throw new BadInput("--resume " + directory + ": no such directory");
        }
    }

    private int workers() {
        Integer given = workers;
        return given == null ? DEFAULT_WORKERS : given;
    }

    /** The cluster to explore a model on, or null for this process. */
    @Nullable
    SearchCluster connect(EngineOptions engine) {
        if (engine.isLocal() && checkpoint != null) {
            throw new BadInput("--checkpoint: needs a kernel or --engine spark");
        }
        if (!engine.isLocal() && workers != null) {
            throw new BadInput("--threads: cannot be used with --engine spark");
        }
        return engine.connect(checkpoint, CHECKPOINT_INTERVAL);
    }

    Explorer explorer() {
        return new Explorer(Options.defaults().withWorkers(workers()));
    }
}
