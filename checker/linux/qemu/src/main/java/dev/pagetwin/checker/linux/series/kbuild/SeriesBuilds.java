package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.SeriesVersions.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds the kernels of one series. A <em>version</em> is the base or the tree after a patch. A patched version starts
 * from a copy of the base's objects, so the base is built first.
 */
final class SeriesBuilds {
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");

    private static final Pattern RELEASE_BEFORE_6_1 = Pattern.compile("[0-5]\\..*|6\\.0");

    private final BuildCache cache;
    private final BuildProgress progress;
    private final Series series;

    private final Workspace workspace;
    private final SeriesWorkspace seriesWorkspace;
    private final KernelCompiler compiler;

    SeriesBuilds(
            Path tree, Series series, ConfigRequest config, BuildCache cache, Toolchain tools, BuildProgress progress)
            throws IOException {
        this.cache = cache;
        this.progress = progress;
        this.series = series;
        String release = readRelease(tree, series.base());
        workspace = new Workspace(cache, cache.lease(BuildCache.Kind.WORKSPACES, release));
        if (!cache.root().toString().matches(Toolchain.KBUILD_PATH)) {
            throw new BadInput(
                    cache.root() + ": kbuild does not accept a space or special character in a path; use --cache");
        }
        progress.reportPhase("reading the tree");
        String toolsDigest = digestOfTools(tools, cache);
        Snapshot disk = readTree(tree, cache, progress);
        SeriesVersions versions =
                new SeriesVersions(tree, disk, release, series, config, otherKeyInputs(toolsDigest, config));
        seriesWorkspace = new SeriesWorkspace(workspace, versions, tools, toolsDigest, progress);
        compiler = new KernelCompiler(seriesWorkspace, tools, progress);
    }

    private static Snapshot readTree(Path tree, BuildCache cache, BuildProgress progress) throws IOException {
        Path rememberedDigests = cache.lease(BuildCache.Kind.INDEXES, Digest.of(tree.toString()));
        return new Snapshot(tree, rememberedDigests, progress);
    }

    /**
     * The cache also stores a kernel's struct layouts and the notes on its config, so their inputs are part of its key.
     */
    private static String otherKeyInputs(String toolsDigest, ConfigRequest config) throws IOException {
        return toolsDigest + LayoutScript.sourceText() + config.userValues();
    }

    /** Objects are reused only with the same tools, options and wrapper scripts. */
    private static String digestOfTools(Toolchain tools, BuildCache cache) throws IOException {
        Path empty = Files.createDirectories(cache.root().resolve("empty"));
        return Digest.of(
                Make.variablesAndScripts(),
                tools.compiler() + tools.flags() + tools.kbuildVariables(),
                tools.version(),
                tools.run(empty, "ld", "--version").outputOrThrow("the toolchain does not run: "));
    }

    /**
     * Returns a version's release, such as {@code 6.12}.
     *
     * @throws BadInput if the tree is not Linux, or is too old
     */
    private static String readRelease(Path tree, Overlay version) throws IOException {
        Matcher matcher =
                RELEASE.matcher(VersionFiles.read(tree, version, "Makefile").text());
        if (!matcher.find()) {
            throw new BadInput(
                    tree + ": is not the top of a Linux source tree: no Makefile has VERSION and PATCHLEVEL");
        }
        String release = matcher.group(1) + "." + matcher.group(2);
        if (RELEASE_BEFORE_6_1.matcher(release).matches()) {
            throw new BadInput(tree + ": found Linux " + release + ", expected 6.1 or newer");
        }
        return release;
    }

    Series series() {
        return series;
    }

    SeriesWorkspace seriesWorkspace() {
        return seriesWorkspace;
    }

    Build build(Overlay version) throws IOException {
        KernelJob job = seriesWorkspace.jobFor(version);
        Path kernel = seriesWorkspace.kernelDirectory(job);
        // Stays 0 if the kernel comes from the cache.
        AtomicInteger compiledFiles = new AtomicInteger();
        seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(kernel), () -> {
            buildBaseIfNeededFor(version);
            seriesWorkspace.activateObjectsFor(version);
            compiledFiles.set(compiler.compile(job));
        });
        return CachedKernel.read(kernel, compiledFiles.get());
    }

    /** Works on a throwaway copy of the objects, so that no later kernel is affected. */
    DebugInfo debugInfo(List<Path> paths) throws IOException {
        Build kernel = build(series.patched());
        KernelJob job = seriesWorkspace.jobFor(series.patched());
        List<String> files = findCFiles(kernel, paths);
        Path cacheEntry = cache.lease(BuildCache.Kind.RESULTS, Digest.of(job.key(), "debug " + files));
        DebugInfo info = new DebugInfo(kernel, cacheEntry);
        seriesWorkspace.runLockedUnlessCached(
                () -> Files.exists(info.directory()), () -> buildDebugInfo(job, files, info));
        return info;
    }

    private void buildDebugInfo(KernelJob job, List<String> files, DebugInfo info) throws IOException {
        buildBaseIfNeededFor(series.patched());
        seriesWorkspace.activateObjectsFor(series.patched());
        boolean objectsAreUpToDate = workspace.activeSet().lastBuiltKey().equals(job.key());
        if (!objectsAreUpToDate) {
            compiler.compile(job);
        }
        workspace.activateScratchCopy(workspace.activeSet());
        Make make = seriesWorkspace
                .configure(job, /* filesWithoutPch= */ job.changedCFiles())
                .make();
        make.addDebugInfo(files.stream().filter(compiler::hasObject).toList());
        info.store(workspace.objects(), job.sources());
    }

    /** @throws BadInput if one of the paths has no such file */
    private static List<String> findCFiles(Build kernel, List<Path> paths) throws IOException {
        List<String> files = kernel.inputs().stream()
                .filter(file -> file.endsWith(".c") && paths.stream().anyMatch(Path.of(file)::startsWith))
                .sorted()
                .toList();
        for (Path path : paths) {
            if (files.stream().noneMatch(file -> Path.of(file).startsWith(path))) {
                throw new BadInput(
                        "--debug-info: this kernel is built from no C file in " + path + "; try mm/rmap.c or mm");
            }
        }
        return files;
    }

    private void buildBaseIfNeededFor(Overlay version) throws IOException {
        if (version.equals(series.base()) || compiler.isBaseBroken() || seriesWorkspace.hasBaseObjects()) {
            return;
        }
        try {
            seriesWorkspace.activateObjectsFor(series.base());
            compiler.compile(seriesWorkspace.baseJob());
        } catch (BadInput errorInBase) {
            // The series may fix that error. So go on to build the series, unless the user has asked to stop.
            progress.checkStop();
        }
    }
}
