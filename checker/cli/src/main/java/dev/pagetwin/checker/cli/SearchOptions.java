package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.engine.Options;
import dev.pagetwin.checker.options.Converters;
import dev.pagetwin.checker.options.EngineOptions;
import dev.pagetwin.checker.run.Explorer;
import dev.pagetwin.checker.search.cluster.Cluster;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** Threads, memory and checkpoints of an exhaustive search. */
final class SearchOptions {
    private static final int DEFAULT_WORKERS = 2;
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(10);

    @Option(
            names = "--threads",
            paramLabel = "N",
            converter = Converters.Count.class,
            description =
                    "Search threads; state counts do not depend on them. Default: 2, or one per CPU for a kernel.")
    private @Nullable Integer workers;

    @Option(
            names = "--memory",
            paramLabel = "SIZE",
            converter = Converters.Size.class,
            description = "For tables and queue, such as 500m or 4g; what does not fit goes to disk. The heap has to "
                    + "be a third larger. Default: half of the heap.")
    private @Nullable Long memory;

    @Option(
            names = "--checkpoint",
            paramLabel = "DIR",
            description = "Save checkpoints to DIR. With --engine spark, all workers must reach it, and it lasts "
                    + "only for the search, unless that is of a kernel.")
    private @Nullable String checkpoint;

    @Option(
            names = "--every",
            paramLabel = "TIME",
            converter = Converters.Time.class,
            description = "Minimum time between checkpoints. Default: 10s.")
    private @Nullable Duration every;

    @Option(names = "--resume", paramLabel = "DIR", description = "Continue from the checkpoint in DIR.")
    private @Nullable Path resume;

    String words(@Nullable Cluster cluster) {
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
            throw new BadInput("--resume: found --checkpoint too, expected one of them");
        }
        if (!Files.isDirectory(directory)) {
            throw new BadInput("--resume " + directory + ": found no directory, expected one with a checkpoint");
        }
    }

    private int workers() {
        Integer given = workers;
        return given == null ? DEFAULT_WORKERS : given;
    }

    /** The cluster to explore on, or null for this process. */
    @Nullable
    Cluster connect(EngineOptions engine) {
        if (!engine.isLocal()) {
            String given =
                    workers != null ? "--threads" : memory != null ? "--memory" : resume != null ? "--resume" : null;
            if (given != null) {
                throw new BadInput(given + ": found --engine spark too, which cannot use it");
            }
            if (every != null) {
                checkSaved();
            }
        }
        Duration between = every;
        return engine.connect(checkpoint, between == null ? DEFAULT_INTERVAL : between);
    }

    private Options options(String directory) {
        if (resume != null) {
            checkResume(resume);
        }
        Options options = Options.defaults().withWorkers(workers());
        Long bytes = memory;
        if (bytes != null) {
            checkHeap(bytes);
            options = options.withMemory(bytes);
        }
        Duration between = every;
        if (between != null) {
            checkSaved();
            options = options.withEvery(between);
        }
        if (checkpoint != null) {
            return options.withCheckpoint(Path.of(checkpoint).resolve(directory));
        }
        if (resume == null) {
            return options;
        }
        Path from = resume.resolve(directory);
        // Of several presets, those that were not begun have no directory yet.
        return directory.isEmpty() || Files.isDirectory(from) ? options.withResume(from) : options.withCheckpoint(from);
    }

    private void checkSaved() {
        if (checkpoint == null && resume == null) {
            throw new BadInput("--every: found no --checkpoint and no --resume, expected one of them");
        }
    }

    private static void checkHeap(long bytes) {
        long heap = Runtime.getRuntime().maxMemory();
        if (bytes > heap / 4 * 3) {
            throw new BadInput(String.format(
                    Locale.ROOT,
                    "--memory: found %,d MiB in a heap of %,d MiB, expected at most three quarters; "
                            + "PAGETWIN_JAVA_OPTS=-Xmx%dm gives more",
                    bytes >> 20,
                    heap >> 20,
                    (bytes >> 20) / 3 * 4 + 64));
        }
    }

    Explorer explorer() {
        return new Explorer(this::options);
    }
}
