package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds arm64 kernels from a tree without modifying it.
 *
 * <p>Kernels are cached by the content of their sources, the config and the compiler. All trees of one release share a
 * workspace for each config, so only files that differ are compiled again.
 */
public final class KernelBuilder {
    private final Path tree;
    private final ConfigRequest config;
    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private @Nullable SeriesBuilds last;

    /**
     * @param config a fragment on top of the default config, or a full config
     * @param debug adds KASAN and lockdep
     */
    public KernelBuilder(
            Path tree,
            @Nullable Path config,
            boolean debug,
            Path cacheDirectory,
            Toolchain tools,
            Progress progress,
            Stop stop) {
        this.tree = tree.toAbsolutePath().normalize();
        this.config = ConfigRequest.read(config, debug);
        this.cache = new BuildCache(cacheDirectory);
        this.tools = tools;
        this.progress = new BuildProgress(progress, stop);
    }

    /**
     * Compiles the files that a series changes before any other, so that an error in one shows within seconds.
     *
     * @throws BadInput if they compile only without the series
     */
    public void compileChanged(Series series) {
        guarded(() -> {
            builds(series).compileChanged();
            return series;
        });
    }

    /**
     * Builds {@code version}, which is the series' base or the kernel after one of its patches.
     *
     * @throws BadInput if the tree, the config or the host's tools give no kernel
     * @throws Unsupported if the build was stopped, or failed for a reason that is not in the sources
     */
    public Build build(Series series, Overlay version) {
        return guarded(() -> builds(series).build(version));
    }

    /** The tree is read once for each series. */
    private SeriesBuilds builds(Series series) throws IOException {
        SeriesBuilds builds = last;
        if (builds == null || !builds.series().equals(series)) {
            builds = new SeriesBuilds(tree, series, config, cache, tools, progress);
            List<String> needed = builds.neededOptions();
            if (!needed.isEmpty()) {
                builds = new SeriesBuilds(tree, series, config.needing(needed), cache, tools, progress);
            }
        }
        last = builds;
        return builds;
    }

    @FunctionalInterface
    private interface Task<T> {
        T run() throws IOException;
    }

    private <T> T guarded(Task<T> task) {
        try {
            return task.run();
        } catch (IOException e) {
            progress.checkStop();
            String where = e instanceof FileSystemException failed
                    ? failed.getFile()
                    : cache.root().toString();
            throw new BadInput(where + ": cannot build the kernel, " + Output.reason(e));
        } catch (SetupException | BadInput e) {
            // Ctrl-C also ends the programs that we run; that is no error in the input.
            progress.checkStop();
            throw e instanceof BadInput ? e : new BadInput("kernel build: " + e.getMessage());
        }
    }

    /** Whether {@link #build} failed on the sources, and not for a wrong option or a missing tool. */
    public static boolean isCompileError(BadInput error) {
        return error.lines().get(0).startsWith(Make.FAILED + ";");
    }
}
