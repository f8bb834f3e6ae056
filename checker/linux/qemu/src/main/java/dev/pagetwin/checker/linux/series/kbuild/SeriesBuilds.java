package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.Jobs.Job;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the kernels of one patch series, for {@link KernelBuilder}. A <em>version</em> is the base (the tree without
 * the series) or the tree after one of the patches. To build a version:
 *
 * <ol>
 *   <li>{@link Jobs} computes its cache key. A kernel that is already cached is returned at once.
 *   <li>The lock of the release's {@link Workspace} is taken, and a suitable {@link ObjectSet} is made <em>active</em>.
 *       A workspace keeps several sets of object files, and make works on the active set.
 *   <li>The version's sources and config are put into the workspace ({@link #configure}).
 *   <li>{@link Make} compiles what is out of date, and the kernel is stored in the cache.
 * </ol>
 *
 * <p>A {@link Job} describes the build of one version. Its <em>strict</em> files are the C files that the version
 * changes. They are compiled exactly as kbuild asks, while other files use a precompiled header to save time.
 *
 * <p>A series is untrusted, and a build runs its Makefiles, scripts and host programs. So a series works on a copy of
 * the base's objects. Another series may reuse that copy only if its build would run the same code on the host. The
 * <em>lineage</em> is a digest of that code ({@link Jobs#lineage}).
 */
final class SeriesBuilds {
    /** The start of the top Makefile. The groups are the major and minor version. */
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");

    /** The releases before 6.1, which are not supported. */
    private static final Pattern TOO_OLD_RELEASE = Pattern.compile("[0-5]\\..*|6\\.0");

    /** A C file outside the directories of host programs. */
    private static final Pattern KERNEL_C_FILE = Pattern.compile("(?!scripts/|tools/).*\\.c");

    /** A change of at most this many files is small. The build then skips passes that pay off only for a large one. */
    private static final int FEW_FILES = 30;

    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private final Series series;
    private final Workspace workspace;
    /** Creates the job for each version, and tells which files a version changes. */
    private final Jobs jobs;
    /** The job that builds the base. */
    private final Job base;
    /** A digest of all code that a build of this series may run on the host; see {@link Jobs#lineage}. */
    private final String lineage;

    /** A digest of the compiler, the linker and their options. Objects are reused only if it is the same. */
    private final String toolsDigest;

    /** The files that this run had to update in the base, because the workspace last held another tree. */
    private final Set<String> editedInBase = new TreeSet<>();
    /** The cached result of {@link #checkHostTools()}; null before the first call. */
    private @Nullable Toolchain hostTools;
    /** The error with which the base failed to compile, if it did. The series may still fix it. */
    private @Nullable CompileError brokenBase;

    /**
     * A version whose sources and config are in the workspace, ready for make.
     *
     * @param make runs make on that version
     * @param notes remarks about the config, to be shown to the user
     * @param edited the files that have changed since the active objects were last used
     * @param sameRules whether .config is unchanged since that last use and no file was deleted, so that the kernel
     *     consists of the same objects
     */
    record Configured(Make make, List<String> notes, Set<String> edited, boolean sameRules) {}

    SeriesBuilds(
            Path tree, Series series, ConfigRequest config, BuildCache cache, Toolchain tools, BuildProgress progress)
            throws IOException {
        this.cache = cache;
        this.tools = tools;
        this.progress = progress;
        this.series = series;
        String release = readRelease(tree, series.base());
        workspace = new Workspace(cache, cache.use(BuildCache.Kind.WORKSPACES, release));
        if (!cache.root().toString().matches(Toolchain.KBUILD_PATH)) {
            throw new BadInput(
                    cache.root() + ": kbuild does not accept a space or special character in a path; use --cache");
        }
        progress.phase("reading the tree");
        // The linker is asked for its version in an empty directory.
        Path empty = Files.createDirectories(cache.root().resolve("empty"));
        // The "recipe" is the text of the make variables and scripts by which pagetwin affects the objects.
        toolsDigest = Digest.of(
                Make.recipe(),
                tools.compiler() + tools.flags() + tools.kbuildVariables(),
                tools.version(),
                tools.run(empty, "ld", "--version").orThrow("the toolchain does not run: "));
        // List the user's tree as it is on disk. The INDEXES entry remembers the digests of its files between runs.
        Snapshot disk = new Snapshot(tree, cache.use(BuildCache.Kind.INDEXES, Digest.of(tree.toString())), progress);
        // A kernel's cache key also covers the scripts that extract its struct layouts, and the user's config options.
        // Two lists of options can give the same .config, but different notes or errors.
        String otherKeyInputs = toolsDigest + Make.layoutRecipe() + config.user();
        jobs = new Jobs(tree, disk, release, series, config, otherKeyInputs);
        // The base runs no code of the series, so it has no lineage.
        base = jobs.of(series.base(), /* lineage= */ "");
        lineage = jobs.lineage(base);
    }

    Series series() {
        return series;
    }

    /**
     * Returns a version's release, such as {@code 6.12}.
     *
     * @throws BadInput if the tree is not Linux, or is too old
     */
    private static String readRelease(Path tree, Overlay version) throws IOException {
        Matcher matcher =
                RELEASE.matcher(Snapshot.read(tree, version, "Makefile").text());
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

    /** Returns the checks that only compile files of this series, and produce no kernel. */
    CompileTests tests() {
        return new CompileTests(this, jobs, cache);
    }

    /** Returns the description of a version's build: its sources, its config and its cache key. */
    Job job(Overlay version) throws IOException {
        return version.equals(series.base()) ? base : jobs.of(version, lineage);
    }

    /** Returns the cache directory of a job's kernel. The workspace's lock also guards this directory. */
    private Path kernelDirectory(Job job) throws IOException {
        return cache.use(BuildCache.Kind.KERNELS, jobs.release() + "-" + job.key());
    }

    /** Returns the text of the config options that the base requests from Kconfig. */
    private String baseConfigText() {
        return base.config().text(base.added());
    }

    /**
     * Returns the workspace's object set for these tools and the base's config. It may hold the build of an older base.
     */
    private ObjectSet baseObjects() {
        return workspace.base(toolsDigest, baseConfigText());
    }

    /** Whether the workspace has a complete build of exactly this base. */
    private boolean hasBaseObjects() throws IOException {
        return lastBuiltKey(baseObjects()).equals(base.key());
    }

    /** Returns the cache key of the kernel that a set of objects has last built; empty if that build did not finish. */
    private static String lastBuiltKey(ObjectSet objects) throws IOException {
        return objects.get(State.BUILT);
    }

    /**
     * Does some work under the workspace's lock, unless its result is cached. The cache is checked again while waiting
     * for the lock, since the other build that holds the lock may produce the same result.
     *
     * @param cached tells whether the result is in the cache
     * @param work the work; its one method, {@code fill}, is called with the locked directory
     */
    private void runLockedUnlessCached(BooleanSupplier cached, Directories.Work work) throws IOException {
        Directories.Work ifStillNeeded = lockedDirectory -> {
            if (!cached.getAsBoolean()) {
                // Wait for any processes that a killed earlier build has left running.
                workspace.writerLock().awaitOrphans(progress);
                work.fill(lockedDirectory);
            }
        };
        while (!cached.getAsBoolean()) {
            if (cache.tryLocked(workspace.directory(), ifStillNeeded)) {
                return;
            }
            progress.phase("waiting for another build");
            BuildProgress.pause();
        }
    }

    /** Does some work on a throwaway copy of the base's objects, unless {@code cached} says that its result exists. */
    void inScratch(BooleanSupplier cached, Directories.Work work) throws IOException {
        runLockedUnlessCached(cached, lockedDirectory -> {
            // Check the host's tools first, so that a missing tool is not reported as a problem of a patch.
            checkHostTools();
            workspace.useScratch(baseObjects());
            work.fill(lockedDirectory);
        });
    }

    /**
     * Compiles the series' files before the long build of the base, so that the user sees an error in them early. If
     * the base is already built this does nothing, since the build of a series begins with those files anyway.
     *
     * @throws BadInput if the files compile only without the series
     */
    void compileChanged() throws IOException {
        Set<String> sources = jobs.changed(series.patched());
        // Keep only the C and assembly files.
        sources.removeIf(path -> !Jobs.isSource(path));
        if (series.patched().equals(series.base()) || hasBaseObjects()) {
            return;
        }
        Path kernel = kernelDirectory(job(series.patched()));
        runLockedUnlessCached(() -> CachedKernel.isIntact(kernel), lockedDirectory -> {
            // The early pass is not worth its time if the base will build quickly. The pass is impossible if the base
            // cannot even generate its headers, and the real build of the base will report that error.
            if (isSmallRebase() || !canGenerateBaseHeaders()) {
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

    /** Whether this base differs in only a few C or assembly files from the base that the workspace has built last. */
    private boolean isSmallRebase() throws IOException {
        if (lastBuiltKey(baseObjects()).isEmpty()) {
            return false;
        }
        Set<String> differingFiles = SourceCopy.differences(baseObjects(), base.sources());
        return differingFiles.size() <= FEW_FILES && differingFiles.stream().allMatch(Jobs::isSource);
    }

    private boolean canGenerateBaseHeaders() throws IOException {
        return compilesInBase(Set.of());
    }

    /** Whether these files compile in the base. With no files, whether the base can generate its headers. */
    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            compileOnly(series.base(), sources);
            return true;
        } catch (BadInput e) {
            // The real build of the base will report this error.
            return false;
        }
    }

    /** Compiles some files of a version. With no files, only builds the host tools and generated headers. */
    private void compileOnly(Overlay version, Set<String> sources) throws IOException {
        useObjects(version);
        Job job = job(version);
        Make make = configure(job, job.strict()).make();
        if (sources.isEmpty()) {
            make.prepare();
        } else {
            make.compileOnly(sources);
        }
    }

    /** Returns the kernel of a version, from the cache if possible. */
    Build build(Overlay version) throws IOException {
        Job job = job(version);
        Path kernel = kernelDirectory(job);
        AtomicInteger compiledFiles = new AtomicInteger();
        runLockedUnlessCached(() -> CachedKernel.isIntact(kernel), lockedDirectory -> {
            updateBaseAndUseObjects(version);
            compiledFiles.set(compile(job));
        });
        return CachedKernel.read(kernel, compiledFiles.get());
    }

    /**
     * Compiles the C files below some paths again with full debug information, and links the patched kernel with them.
     * This happens on a copy of the objects, so that no later kernel is affected.
     */
    DebugInfo debugInfo(List<Path> paths) throws IOException {
        Build kernel = build(series.patched());
        Job job = job(series.patched());
        List<String> files = findCFiles(kernel, paths);
        DebugInfo info =
                new DebugInfo(kernel, cache.use(BuildCache.Kind.RESULTS, Digest.of(job.key(), "debug " + files)));
        runLockedUnlessCached(() -> Files.exists(info.directory()), lockedDirectory -> {
            updateBaseAndUseObjects(series.patched());
            boolean objectsAreUpToDate = lastBuiltKey(workspace.active()).equals(job.key());
            if (!objectsAreUpToDate) {
                compile(job);
            }
            workspace.useScratch(workspace.active());
            Make make = configure(job, job.strict()).make();
            make.addDebugInfo(files.stream().filter(this::hasObject).toList());
            // Store the relinked vmlinux and the sources in the cache.
            info.keep(workspace.objects(), job.sources());
        });
        return info;
    }

    /**
     * Returns the C files below some paths from which a kernel is built.
     *
     * @throws BadInput if a path has none
     */
    private static List<String> findCFiles(Build kernel, List<Path> paths) throws IOException {
        // The inputs of a kernel are the source files and headers that its build has read.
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
        if (!version.equals(series.base()) && brokenBase == null && !hasBaseObjects()) {
            rebuildBase();
        }
        useObjects(version);
    }

    /** Brings the base's objects up to date, as far as the base compiles. */
    private void rebuildBase() throws IOException {
        try {
            useObjects(series.base());
            compile(base);
        } catch (BadInput e) {
            // The series may fix the error, so its build goes on, unless the user has asked to stop.
            progress.checkStop();
        }
    }

    /**
     * Activates the set of objects from which a version is built. A patched version gets a copy of the base's objects.
     *
     * <p>If the version changes a header, make would compile every file that includes the header. To save that time,
     * {@link HeaderObjects} prepares a set in which the objects that the change cannot affect are marked as up to date.
     */
    private void useObjects(Overlay version) throws IOException {
        progress.phase("copying objects");
        if (version.equals(series.base())) {
            workspace.useBase(toolsDigest, baseConfigText());
            return;
        }
        Optional<ObjectSet> adaptedToHeaders = hasBaseObjects()
                ? new HeaderObjects(this, jobs, workspace).prepare(baseObjects(), version)
                : Optional.empty();
        if (adaptedToHeaders.isPresent()) {
            // Which objects are reused depends on this version's headers, so the set's key must cover them. executed()
            // returns the digests of the changed files that a host program may use, and every header counts as such a
            // file.
            String key = Digest.of(lineage, jobs.executed(version).toString());
            workspace.useSeries(adaptedToHeaders.get(), key, jobs.changed(version));
        } else {
            workspace.useSeries(baseObjects(), lineage, jobs.changed(version));
        }
    }

    /**
     * Checks once that the host has the tools that kbuild needs, and returns the toolchain with these tools added to
     * its sandbox.
     */
    private Toolchain checkHostTools() {
        Toolchain checked = hostTools;
        if (checked == null) {
            checked = tools.withSandbox(HostTools.addTo(tools.sandbox(), workspace.directory()));
            hostTools = checked;
        }
        return checked;
    }

    /**
     * Puts a version's sources and config into the workspace, for the active objects.
     *
     * @param strict the C files that are compiled exactly as kbuild asks, without the precompiled header
     */
    Configured configure(Job job, Set<String> strict) throws IOException {
        Make make = new Make(workspace, checkHostTools(), strict, progress);
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.phase("copying sources");
        // Copy the sources into the workspace. The result is the files that differ from those of the last build.
        Set<String> edited = new SourceCopy(workspace, progress).sync(job.sources(), strict);
        if (job == base) {
            // Another base may have far more or fewer files, so the cache must measure the workspace again.
            cache.resized(workspace.directory());
            editedInBase.addAll(edited);
        }
        // Write .config. job.added() holds the Kconfig options that the version adds, which are enabled if possible.
        Path config = workspace.config();
        String configBefore = StateFiles.read(config);
        List<String> notes =
                new Configurator(make, job.config()).configure(job.sources().files(), job.added());
        boolean sameRules = configBefore.equals(StateFiles.read(config)) && deletesNoFile(job, edited);
        return new Configured(make, notes, edited, sameRules);
    }

    /** Whether all edited files still exist in a job's sources. */
    private static boolean deletesNoFile(Job job, Set<String> edited) throws IOException {
        return job.sources().files().keySet().containsAll(edited);
    }

    /** Builds a kernel from the active objects and caches it. Returns the number of files compiled. */
    private int compile(Job job) throws IOException {
        try {
            boolean lastBuildCompleted = !lastBuiltKey(workspace.active()).isEmpty();
            Configured version = configure(job, job.strict());
            Set<String> edited = version.edited();
            boolean relink = lastBuildCompleted && version.sameRules() && canRelink(edited);
            int compiled = relink ? version.make().relink(edited) : buildImage(job, version.make());
            workspace.active().set(State.BUILT, job.key());
            // An intact kernel in the cache is not replaced, as another run may be booting it.
            if (!CachedKernel.isIntact(kernelDirectory(job))) {
                cache.publish(
                        kernelDirectory(job),
                        directory -> CachedKernel.store(directory, version.make(), tools, job.name(), version.notes()));
            }
            return compiled;
        } catch (CompileError e) {
            if (job == base) {
                brokenBase = e;
                progress.announce("without the series, " + e.lines().get(0));
            }
            throw e;
        }
    }

    /**
     * Whether the quick {@link Make#relink}, which compiles the edited files and links, can replace a whole make. Each
     * edited file must be a C file of one of two kinds:
     *
     * <ul>
     *   <li>it is compiled into the kernel, and is no part of a program that the build runs on the host; or
     *   <li>the config leaves it out, and no other file includes it.
     * </ul>
     *
     * <p>{@link Make#relink} itself notices if a host program reads an edited file.
     */
    private boolean canRelink(Set<String> edited) throws IOException {
        if (edited.size() > FEW_FILES) {
            return false;
        }
        // Remove the files of the first kind. Each remaining file must be of the second kind.
        Set<String> remaining = new TreeSet<>(edited);
        remaining.removeIf(path -> Jobs.isOnlyCompiled(path) && hasObject(path));
        if (remaining.isEmpty()) {
            return true;
        }
        BuildRecords records = new BuildRecords(workspace);
        if (!remaining.stream().allMatch(path -> KERNEL_C_FILE.matcher(path).matches() && !hasObject(path))) {
            return false;
        }
        // A C file without an object of its own may still be included by another file. So look for it among the files
        // that the compiler has read for the last kernel.
        return Collections.disjoint(remaining, records.inputs(records.targets(tools)));
    }

    /**
     * Builds the Image with a whole make, and returns the number of files compiled. Normally a first pass compiles the
     * {@link #likelyBrokenFiles}, so that an error shows early. That pass is skipped if {@link HeaderObjects} has found
     * that only a few objects need compiling.
     */
    private int buildImage(Job job, Make make) throws IOException {
        // HeaderObjects writes a line "STEM.o: REASON" for each object that a changed header affects. Take the stems.
        // There are no lines if HeaderObjects did not prepare the active set.
        List<String> objectsToCompile = workspace
                .active()
                .get(State.REASONS)
                .lines()
                .map(line -> line.split("\\.o: ")[0])
                .toList();
        if (objectsToCompile.isEmpty() || objectsToCompile.size() > FEW_FILES) {
            return make.image(likelyBrokenFiles(job));
        }
        return make.imageInOnePass(objectsToCompile);
    }

    /** Whether a path is a C or assembly file, and the active set has its object file. */
    private boolean hasObject(String path) {
        String object = path.replaceFirst("[cS]$", "o");
        return Jobs.isSource(path) && Files.exists(workspace.objects().resolve(object));
    }

    /**
     * Returns the files that are most likely to have an error: the C files that the version changes, and the files in
     * which the base has failed to compile. For the base itself, these are some of the files that differ from the
     * workspace's previous tree.
     */
    private Set<String> likelyBrokenFiles(Job job) {
        Set<String> suspects = new TreeSet<>(job.strict());
        CompileError broken = brokenBase;
        if (broken != null) {
            suspects.addAll(broken.sources());
        } else if (job == base) {
            editedInBase.stream().filter(this::hasObject).limit(FEW_FILES).forEach(suspects::add);
        }
        return suspects;
    }
}
