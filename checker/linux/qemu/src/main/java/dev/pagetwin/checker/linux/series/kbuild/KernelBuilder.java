package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.setup.DiskSpace;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.config.DebugOptions;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds arm64 kernels from the user's tree and a series, without modifying the tree. Kernels are cached by their
 * sources, config and compiler, and none is evicted until its builder is closed.
 */
public final class KernelBuilder implements AutoCloseable {
    private final Path tree;
    private final ConfigRequest config;
    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private final long cacheLimit = BuildCache.parseLimit(Subprocess.getenv(BuildCache.LIMIT_VARIABLE));
    private @Nullable SeriesBuilds lastSeriesBuilds;

    /**
     * {@code config} is a full config, a fragment for the default config, or null.
     *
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
     * Shows an error in the changed files within seconds. Does nothing if the patched kernel is cached, or if the base
     * is built or will build quickly.
     *
     * @throws BadInput if these files fail to compile with the series, but compile without it
     * @throws Unsupported if the build fails because the host is short of resources
     */
    public void compileChanged(Series series) {
        runTranslatingErrors(() -> new EarlyCompile(series, buildsFor(series).seriesWorkspace()).compileChanged());
    }

    /**
     * @throws CompileError if the build fails because of an error in the sources
     * @throws BadInput if the build fails because the tree, the config or an installed tool is unusable
     * @throws Unsupported if the build was stopped, or failed because of the host
     */
    public Build build(Series series, Overlay version) {
        return translatingErrors(() -> buildsFor(series).build(version));
    }

    /**
     * Only the C files at or below {@code paths} get types and variables.
     *
     * @throws BadInput if the kernel has no C file at one of the paths
     * @throws Unsupported if the debug information would change the kernel's code
     */
    public DebugInfo debugInfo(Series series, List<Path> paths) {
        return translatingErrors(() -> buildsFor(series).debugInfo(paths));
    }

    /**
     * @throws BadInput if the cache cannot be written
     * @throws Unsupported if the build was stopped, or failed because of the host
     */
    public List<Warning> newWarnings(Series series, Build base, Build patched) {
        return translatingErrors(() -> new NewWarnings(buildsFor(series).seriesWorkspace(), cache).find(base, patched));
    }

    /**
     * Checks the syntax of the {@code FilesToCheck} after each patch but the last.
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

    /** Creating one reads the whole tree, so the last one is reused. */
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

    private void runTranslatingErrors(Action action) {
        translatingErrors(() -> {
            action.run();
            return Optional.empty();
        });
    }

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

    /** Ctrl-C or a full disk can make any step fail, so rule them out before blaming the user's input. */
    private void requireWorkingHost() {
        progress.checkStop();
        Optional<String> shortage = DiskSpace.shortage(cache.root());
        if (shortage.isPresent()) {
            throw new Unsupported("INCONCLUSIVE: " + shortage.get());
        }
    }

    /** Trims the cache. This builder's kernels and workspace stay. */
    @Override
    public void close() {
        try (cache) {
            cache.trim(cacheLimit);
        } catch (IOException | UncheckedIOException _) {
            // Failing to trim the cache must not hide the result of the user's test. The next run trims it again.
        }
    }

    /** Finds the compiler warnings that the patched kernel has and the base has not. */
    private record NewWarnings(SeriesWorkspace workspace, BuildCache cache) {
        List<Warning> find(Build base, Build patched) throws IOException {
            List<Warning> before = new ArrayList<>(Warning.read(base.warnings()));
            List<Warning> after = Warning.read(patched.warnings());
            Set<String> sources = new TreeSet<>();
            Warning.added(before, after)
                    .forEach(warning -> sources.add(warning.object().replaceFirst("o$", "c")));
            sources.retainAll(base.inputs());
            if (!sources.isEmpty()) {
                // The base was compiled with a precompiled header and other flags, which can hide a warning. So compile
                // these files of the base exactly as kbuild would, before the series is blamed.
                Path result = cache.leaseResultFile(Digest.of(base.directory().toString(), sources.toString()));
                workspace.runOnScratchObjects(
                        () -> Files.exists(result), () -> StateFiles.write(result, warningsOfBase(sources)));
                before.addAll(Warning.read(result));
            }
            return Warning.added(before, after);
        }

        private String warningsOfBase(Set<String> sources) throws IOException {
            Make make = workspace.configure(workspace.baseJob(), sources).make();
            try {
                make.compileOnly(sources);
            } catch (CompileError _) {
                // Compiled exactly as kbuild asks, a file may fail, for example under -Werror. Its warnings are still
                // recorded.
            }
            List<String> objects =
                    sources.stream().map(path -> path.replaceFirst("c$", "o")).toList();
            return String.join("\n", new BuildRecords(make.workspace()).warnings(objects));
        }
    }

    /** Shows a compile error in a series within seconds, by compiling its files before the long build of the base. */
    private record EarlyCompile(Series series, SeriesWorkspace seriesWorkspace) {
        /** @throws BadInput if the files fail to compile with the series, but compile without it */
        void compileChanged() throws IOException {
            Set<String> sources = seriesWorkspace.versions().changedFiles(series.patched());
            sources.removeIf(path -> !SeriesVersions.isCOrAssembly(path));
            if (series.patched().equals(series.base()) || seriesWorkspace.hasBaseObjects()) {
                return;
            }
            Path patchedKernel = seriesWorkspace.kernelDirectory(seriesWorkspace.jobFor(series.patched()));
            seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(patchedKernel), () -> {
                // Compiling early gains nothing if the base builds quickly. If it cannot generate its headers, its real
                // build reports that.
                if (baseWillBuildQuickly() || !canGenerateBaseHeaders()) {
                    return;
                }
                try {
                    compileOnly(series.patched(), sources);
                } catch (BadInput e) {
                    // The series is to blame only if the same files compile without it.
                    if (compilesInBase(sources)) {
                        throw e;
                    }
                }
            });
        }

        private boolean baseWillBuildQuickly() throws IOException {
            if (!seriesWorkspace.baseObjects().hasCompleteBuild()) {
                return false;
            }
            Set<String> differingFiles = SourceCopy.differences(
                    seriesWorkspace.baseObjects(), seriesWorkspace.baseJob().sources());
            return differingFiles.size() <= KernelCompiler.FEW_FILES
                    && differingFiles.stream().allMatch(SeriesVersions::isCOrAssembly);
        }

        private boolean canGenerateBaseHeaders() throws IOException {
            return compilesInBase(Set.of());
        }

        /** With no files, whether the base can generate its headers. */
        private boolean compilesInBase(Set<String> sources) throws IOException {
            try {
                compileOnly(series.base(), sources);
                return true;
            } catch (BadInput _) {
                // The real build of the base will report this error.
                return false;
            }
        }

        /** With no files, only builds kbuild's own tools and the generated headers. */
        private void compileOnly(Overlay version, Set<String> sources) throws IOException {
            seriesWorkspace.activateObjectsFor(version);
            KernelJob job = seriesWorkspace.jobFor(version);
            Make make = seriesWorkspace.configure(job, job.changedCFiles()).make();
            if (sources.isEmpty()) {
                make.prepare();
            } else {
                make.compileOnly(sources);
            }
        }
    }
}
