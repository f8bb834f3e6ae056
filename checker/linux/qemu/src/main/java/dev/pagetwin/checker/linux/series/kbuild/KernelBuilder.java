package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.DiskSpace;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.kbuild.files.SourceFilter;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds arm64 kernels from the user's tree and a patch series, without modifying the tree. This is the entry point of
 * the package. {@link SeriesBuilds} does the work, and this class turns its failures into errors for the user.
 *
 * <p>The <em>base</em> is the tree without the series. Kernels are cached by the content of their sources, the config
 * and the compiler. All trees of one Linux release are built in the same directory, the {@link Workspace}. So a build
 * compiles only the files that are affected by the changes since the previous build. No kernel is evicted from the
 * cache until its builder is closed.
 */
public final class KernelBuilder implements AutoCloseable {
    private final Path tree;
    private final ConfigRequest config;
    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private final long cacheLimit = BuildCache.parseLimit(Subprocess.getenv(BuildCache.LIMIT_VARIABLE));
    /** The cached result of {@link #buildsFor}, for the series of the last call; null before the first call. */
    private @Nullable SeriesBuilds lastSeriesBuilds;

    /**
     * Prepares to build kernels from a tree.
     *
     * @param config a file with a full config, or with a fragment that goes on top of the default config; null for the
     *     default config
     * @throws BadInput if the config or the cache's limit is malformed
     */
    public KernelBuilder(
            Path tree,
            @Nullable Path config,
            DebugOptions debug,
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

    /** Whether a file in a tree is a source file, as opposed to a file that a build, an editor or pagetwin has left. */
    public static boolean isSource(Path tree, String path) {
        return !SourceFilter.isGenerated(path, other -> Files.exists(tree.resolve(other)));
    }

    /**
     * Compiles the files that a series changes before all other files, so that an error in them shows within seconds.
     * Does nothing if the patched kernel is cached, or if the base is built already or will build quickly.
     *
     * @throws BadInput if these files fail to compile with the series, but compile without it
     * @throws Unsupported if the build fails because the host is short of resources
     */
    public void compileChanged(Series series) {
        runTranslatingErrors(() -> new EarlyCompile(series, buildsFor(series).seriesWorkspace()).compileChanged());
    }

    /**
     * Builds {@code version}, which is the series' base or the kernel after one of its patches.
     *
     * @throws CompileError if the build fails because of an error in the sources
     * @throws BadInput if the build fails because the tree, the config or an installed tool is unusable
     * @throws Unsupported if the build was stopped, or failed because of the host
     */
    public Build build(Series series, Overlay version) {
        return translatingErrors(() -> buildsFor(series).build(version));
    }

    /**
     * Returns the kernel after the last patch with full debug information, for gdb. Only the C files at or below
     * {@code paths} get types and variables.
     *
     * @throws BadInput if the kernel has no C file at one of the paths
     * @throws Unsupported if the debug information would change the kernel's code
     */
    public DebugInfo debugInfo(Series series, List<Path> paths) {
        return translatingErrors(() -> buildsFor(series).debugInfo(paths));
    }

    /**
     * Returns the compiler warnings that the patched kernel has and the base has not.
     *
     * @throws BadInput if the cache cannot be written
     * @throws Unsupported if the build was stopped, or failed because of the host
     */
    public List<Warning> newWarnings(Series series, Build base, Build patched) {
        return translatingErrors(() -> new NewWarnings(buildsFor(series).seriesWorkspace(), cache).find(base, patched));
    }

    /**
     * Checks that the tree compiles after each patch but the last. Only the syntax of the files that a patch may have
     * broken is checked; {@link FilesToCheck} explains how they are chosen.
     *
     * @throws BadInput if the cache cannot be written
     * @throws Unsupported if the build was stopped, or failed because of the host
     */
    public List<MiddlePatch> middlePatches(Series series, Build base, Build patched) {
        return translatingErrors(() -> {
            SeriesWorkspace workspace = buildsFor(series).seriesWorkspace();
            return new MiddlePatchCheck(workspace, workspace.versions(), cache).middlePatches(base, patched);
        });
    }

    /**
     * Returns the object that builds a series' kernels. Creating it reads the whole tree, so the last one is reused.
     */
    private SeriesBuilds buildsFor(Series series) throws IOException {
        SeriesBuilds builds = lastSeriesBuilds;
        if (builds == null || !builds.series().equals(series)) {
            builds = new SeriesBuilds(tree, series, config, cache, tools, progress);
        }
        lastSeriesBuilds = builds;
        return builds;
    }

    @FunctionalInterface
    private interface Task<T> {
        /** @throws IOException if the tree or the build directory cannot be accessed */
        T run() throws IOException;
    }

    @FunctionalInterface
    private interface Action {
        /** @throws IOException if the tree or the build directory cannot be accessed */
        void run() throws IOException;
    }

    /** Like {@link #translatingErrors}, for work that has no result. */
    private void runTranslatingErrors(Action action) {
        translatingErrors(() -> {
            action.run();
            return Optional.empty();
        });
    }

    /** Runs a task, and turns each failure into one of the exceptions that the public methods document. */
    private <T> T translatingErrors(Task<T> task) {
        try {
            return task.run();
        } catch (IOException e) {
            requireWorkingHost();
            String where = e instanceof FileSystemException failed
                    ? failed.getFile()
                    : cache.root().toString();
            throw new BadInput(where + ": cannot build the kernel, " + Output.reason(e));
        } catch (SetupException e) {
            requireWorkingHost();
            throw new BadInput("kernel build: " + e.getMessage());
        } catch (BadInput e) {
            requireWorkingHost();
            throw e;
        }
    }

    /**
     * Throws {@link Unsupported} after Ctrl-C or on a full disk. Either can make any step of a build fail, so we rule
     * them out before we blame the user's input.
     */
    private void requireWorkingHost() {
        progress.checkStop();
        Optional<String> shortage = DiskSpace.shortage(cache.root());
        if (shortage.isPresent()) {
            throw new Unsupported("INCONCLUSIVE: " + shortage.get());
        }
    }

    /** Evicts old entries until the cache is within its limit. This builder's kernels and workspace stay. */
    @Override
    public void close() {
        try (cache) {
            cache.trim(cacheLimit);
        } catch (IOException | UncheckedIOException _) {
            // Failing to trim the cache must not hide the result of the user's test. The next run trims it again.
        }
    }
}
