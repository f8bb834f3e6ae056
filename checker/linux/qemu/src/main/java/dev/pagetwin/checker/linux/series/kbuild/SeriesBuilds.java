package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.KernelJobs.KernelJob;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.kbuild.files.VersionFiles;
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
 * Builds the kernels of one patch series, for {@link KernelBuilder}. A version is the base (the tree without the
 * series) or the tree after one of the patches. To build a version:
 *
 * <ol>
 *   <li>{@link KernelJobs} computes its cache key. A kernel that is already cached is returned at once.
 *   <li>{@link SeriesWorkspace} locks the workspace, and activates a suitable set of object files. A patched version
 *       starts from a copy of the base's objects, so the base is built first.
 *   <li>{@link KernelCompiler} compiles what is out of date, and stores the kernel in the cache.
 * </ol>
 */
final class SeriesBuilds {
    /** The start of the top Makefile. The groups are the major and minor version. */
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");

    /** The releases before 6.1, which are not supported. */
    private static final Pattern TOO_OLD_RELEASE = Pattern.compile("[0-5]\\..*|6\\.0");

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
        // The linker is asked for its version in an empty directory.
        Path empty = Files.createDirectories(cache.root().resolve("empty"));
        // Objects are reused only with the same compiler, linker, options and wrapper scripts.
        String toolsDigest = Digest.of(
                Make.variablesAndScripts(),
                tools.compiler() + tools.flags() + tools.kbuildVariables(),
                tools.version(),
                tools.run(empty, "ld", "--version").outputOrThrow("the toolchain does not run: "));
        // List the user's tree as it is on disk. The INDEXES entry remembers the digests of its files between runs.
        Snapshot disk = new Snapshot(tree, cache.lease(BuildCache.Kind.INDEXES, Digest.of(tree.toString())), progress);
        // A kernel's cache key also covers the scripts that extract its struct layouts, and the user's config options.
        // Two lists of options can give the same .config, but different notes or errors.
        String otherKeyInputs = toolsDigest + LayoutScript.sourceText() + config.user();
        KernelJobs jobs = new KernelJobs(tree, disk, release, series, config, otherKeyInputs);
        seriesWorkspace = new SeriesWorkspace(workspace, jobs, tools, toolsDigest, progress);
        compiler = new KernelCompiler(seriesWorkspace, tools, progress);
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
        if (TOO_OLD_RELEASE.matcher(release).matches()) {
            throw new BadInput(tree + ": found Linux " + release + ", expected 6.1 or newer");
        }
        return release;
    }

    Series series() {
        return series;
    }

    /** Returns the workspace of this series, for the checks that compile single files and build no kernel. */
    SeriesWorkspace seriesWorkspace() {
        return seriesWorkspace;
    }

    /** Returns the kernel of a version, from the cache if possible. */
    Build build(Overlay version) throws IOException {
        KernelJob job = seriesWorkspace.jobFor(version);
        Path kernel = seriesWorkspace.kernelDirectory(job);
        AtomicInteger compiledFiles = new AtomicInteger();
        seriesWorkspace.runLockedUnlessCached(() -> CachedKernel.isIntact(kernel), lockedDirectory -> {
            updateBaseAndUseObjects(version);
            compiledFiles.set(compiler.compile(job));
        });
        return CachedKernel.read(kernel, compiledFiles.get());
    }

    /**
     * Compiles the C files below some paths again with full debug information, and links the patched kernel with them.
     * This happens on a copy of the objects, so that no later kernel is affected.
     */
    DebugInfo debugInfo(List<Path> paths) throws IOException {
        Build kernel = build(series.patched());
        KernelJob job = seriesWorkspace.jobFor(series.patched());
        List<String> files = findCFiles(kernel, paths);
        DebugInfo info =
                new DebugInfo(kernel, cache.lease(BuildCache.Kind.RESULTS, Digest.of(job.key(), "debug " + files)));
        seriesWorkspace.runLockedUnlessCached(() -> Files.exists(info.directory()), lockedDirectory -> {
            updateBaseAndUseObjects(series.patched());
            boolean objectsAreUpToDate = workspace.activeSet().lastBuiltKey().equals(job.key());
            if (!objectsAreUpToDate) {
                compiler.compile(job);
            }
            workspace.useScratch(workspace.activeSet());
            Make make = seriesWorkspace.configure(job, job.filesWithoutPch()).make();
            make.addDebugInfo(files.stream().filter(compiler::hasObject).toList());
            // Store the relinked vmlinux and the sources in the cache.
            info.store(workspace.objects(), job.sources());
        });
        return info;
    }

    /**
     * Returns the C files below some paths from which a kernel is built.
     *
     * @throws BadInput if a path has none
     */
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

    /**
     * Activates the objects for a version. A patched version starts from a copy of the base's objects, so the base is
     * built first, unless it is built already or is known not to compile.
     */
    private void updateBaseAndUseObjects(Overlay version) throws IOException {
        if (!version.equals(series.base()) && !compiler.isBaseBroken() && !seriesWorkspace.hasBaseObjects()) {
            rebuildBase();
        }
        seriesWorkspace.activateObjectsFor(version);
    }

    /** Brings the base's objects up to date, as far as the base compiles. */
    private void rebuildBase() throws IOException {
        try {
            seriesWorkspace.activateObjectsFor(series.base());
            compiler.compile(seriesWorkspace.baseJob());
        } catch (BadInput e) {
            // The series may fix the error, so its build goes on, unless the user has asked to stop.
            progress.checkStop();
        }
    }
}
