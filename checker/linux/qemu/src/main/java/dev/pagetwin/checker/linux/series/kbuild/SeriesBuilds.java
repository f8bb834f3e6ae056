package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.series.kbuild.config.ConfigRequest;
import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.Jobs.Job;
import dev.pagetwin.checker.linux.series.kbuild.ObjectSet.State;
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
 * Builds the versions of one series in their release's workspace. Makefiles, scripts and host programs run during a
 * build. So a series starts from a copy of the base's objects, and its own objects are reused only by a series that
 * would run the same code.
 */
final class SeriesBuilds {
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");

    private static final Pattern KERNEL_C_FILE = Pattern.compile("(?!scripts/|tools/).*\\.c");

    /** The most edited files that are compiled without an estimate of the time. */
    private static final int FEW_FILES = 30;

    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private final Series series;
    private final Workspace workspace;
    private final Jobs jobs;
    private final Job base;
    private final String lineage;

    /** A digest of what decides the objects, besides the sources and the config. */
    private final String builder;

    private final Set<String> editedInBase = new TreeSet<>();
    private @Nullable Toolchain hostTools;
    private @Nullable CompileError brokenBase;

    /**
     * A version in the workspace.
     *
     * @param edited the files that have changed since its objects were last used
     * @param sameRules whether the config is as it was then, and no file is gone
     */
    record Configured(Make make, List<String> notes, Set<String> edited, boolean sameRules) {}

    SeriesBuilds(
            Path tree, Series series, ConfigRequest config, BuildCache cache, Toolchain tools, BuildProgress progress)
            throws IOException {
        this.cache = cache;
        this.tools = tools;
        this.progress = progress;
        this.series = series;
        String release = release(tree, series.base());
        workspace = new Workspace(cache, cache.use(BuildCache.Kind.WORKSPACES, release));
        if (!cache.root().toString().matches(Toolchain.KBUILD_PATH)) {
            throw new BadInput(
                    cache.root() + ": kbuild does not accept a space or special character in a path; use --cache");
        }
        progress.phase("reading the tree");
        Path empty = Files.createDirectories(cache.root().resolve("empty"));
        builder = Digest.of(
                Make.recipe(),
                tools.compiler() + tools.flags() + tools.kbuildVariables(),
                tools.version(),
                tools.run(empty, "ld", "--version").orThrow("the toolchain does not run: "));
        Snapshot disk = new Snapshot(tree, cache.use(BuildCache.Kind.INDEXES, Digest.of(tree.toString())), progress);
        // Two requests can give one config, and differ in their notes or errors.
        jobs = new Jobs(tree, disk, release, series, config, builder + Make.layoutRecipe() + config.user());
        base = jobs.of(series.base(), "");
        lineage = jobs.lineage(base);
    }

    Series series() {
        return series;
    }

    private static String release(Path tree, Overlay version) throws IOException {
        Matcher matcher =
                RELEASE.matcher(Snapshot.read(tree, version, "Makefile").text());
        if (!matcher.find()) {
            throw new BadInput(
                    tree + ": is not the top of a Linux source tree: no Makefile has VERSION and PATCHLEVEL");
        }
        String release = matcher.group(1) + "." + matcher.group(2);
        if (release.matches("[0-5]\\..*|6\\.0")) {
            throw new BadInput(tree + ": found Linux " + release + ", expected 6.1 or newer");
        }
        return release;
    }

    CompileTests tests() {
        return new CompileTests(this, jobs, cache);
    }

    Job job(Overlay version) throws IOException {
        return version.equals(series.base()) ? base : jobs.of(version, lineage);
    }

    /** Returns the cache directory of a job's kernel. The workspace's lock also guards this directory. */
    private Path kernel(Job job) throws IOException {
        return cache.use(BuildCache.Kind.KERNELS, jobs.release() + "-" + job.key());
    }

    private String baseRequest() {
        return base.config().text(base.added());
    }

    private ObjectSet baseObjects() {
        return workspace.base(builder, baseRequest());
    }

    private boolean hasBaseObjects() throws IOException {
        return baseObjects().get(State.BUILT).equals(base.key());
    }

    /**
     * Does some work under the workspace's lock, unless its result is cached, possibly by the build that held the lock.
     */
    private void lockedUnless(BooleanSupplier cached, Directories.Work work) throws IOException {
        Directories.Work ifStillNeeded = locked -> {
            if (!cached.getAsBoolean()) {
                workspace.writerLock().awaitOrphans(progress);
                work.fill(locked);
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

    /** Does some work on a new copy of the base's objects, unless its result is cached. */
    void inScratch(BooleanSupplier cached, Directories.Work work) throws IOException {
        lockedUnless(cached, locked -> {
            hostTools();
            workspace.useScratch(baseObjects());
            work.fill(locked);
        });
    }

    /**
     * Compiles the series' files before the long build of the base. Once the base is built this does nothing, since the
     * build of a series begins with those files anyway.
     *
     * @throws BadInput if the files compile only without the series
     */
    void compileChanged() throws IOException {
        Set<String> sources = jobs.changed(series.patched());
        sources.removeIf(path -> !Jobs.isSource(path));
        if (series.patched().equals(series.base()) || hasBaseObjects()) {
            return;
        }
        Path kernel = kernel(job(series.patched()));
        lockedUnless(() -> isIntact(kernel), locked -> {
            if (isSmallRebase() || !compilesInBase(Set.of())) {
                return;
            }
            try {
                compileOnly(series.patched(), sources);
            } catch (BadInput e) {
                if (compilesInBase(sources)) {
                    throw e;
                }
            }
        });
    }

    /** Whether the base has few files to compile. A pass for early errors would then cost as much as it could save. */
    private boolean isSmallRebase() throws IOException {
        if (baseObjects().get(State.BUILT).isEmpty()) {
            return false;
        }
        Set<String> rebased = SourceCopy.differences(baseObjects(), base.sources());
        return rebased.size() <= FEW_FILES && rebased.stream().allMatch(Jobs::isSource);
    }

    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            compileOnly(series.base(), sources);
            return true;
        } catch (BadInput reportedByTheBuild) {
            return false;
        }
    }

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
        Path kernel = kernel(job);
        AtomicInteger compiled = new AtomicInteger();
        lockedUnless(() -> isIntact(kernel), locked -> {
            useCurrentObjects(version);
            compiled.set(compile(job));
        });
        return new Build(
                kernel,
                Files.readString(kernel.resolve("source-root")),
                Set.copyOf(Files.readAllLines(kernel.resolve("inputs"))),
                Files.readAllLines(kernel.resolve("notes")),
                compiled.get());
    }

    /**
     * Recompiles some files with full debug information, on a copy of the objects so that no later kernel depends on
     * it.
     */
    DebugInfo debugInfo(List<Path> paths) throws IOException {
        Build kernel = build(series.patched());
        Job job = job(series.patched());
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
        DebugInfo info =
                new DebugInfo(kernel, cache.use(BuildCache.Kind.RESULTS, Digest.of(job.key(), "debug " + files)));
        lockedUnless(() -> Files.exists(info.directory()), locked -> {
            useCurrentObjects(series.patched());
            if (!workspace.active().get(State.BUILT).equals(job.key())) {
                compile(job);
            }
            workspace.useScratch(workspace.active());
            configure(job, job.strict())
                    .make()
                    .addDebugInfo(files.stream().filter(this::hasObject).toList());
            info.keep(workspace.objects(), job.sources());
        });
        return info;
    }

    private void useCurrentObjects(Overlay version) throws IOException {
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
        } catch (BadInput theSeriesMayFixIt) {
            progress.checkStop();
        }
    }

    private void useObjects(Overlay version) throws IOException {
        progress.phase("copying objects");
        if (version.equals(series.base())) {
            workspace.useBase(builder, baseRequest());
            return;
        }
        Optional<ObjectSet> withHeaders = hasBaseObjects()
                ? new HeaderObjects(this, jobs, workspace).prepare(baseObjects(), version)
                : Optional.empty();
        if (withHeaders.isPresent()) {
            // Each version of the series has reused objects of its own.
            workspace.useSeries(
                    withHeaders.get(), Digest.of(lineage, jobs.executed(version).toString()), jobs.changed(version));
        } else {
            workspace.useSeries(baseObjects(), lineage, jobs.changed(version));
        }
    }

    /** Returns the toolchain with a sandbox in which the host's tools also work. */
    private Toolchain hostTools() {
        Toolchain checked = hostTools;
        if (checked == null) {
            checked = tools.withSandbox(HostTools.addTo(tools.sandbox(), workspace.directory()));
            hostTools = checked;
        }
        return checked;
    }

    /** Puts a version's sources and config into the workspace, for the objects that are in use. */
    Configured configure(Job job, Set<String> strict) throws IOException {
        Make make = new Make(workspace, hostTools(), strict, progress);
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.phase("copying sources");
        Set<String> edited = new SourceCopy(workspace, progress).sync(job.sources(), strict);
        if (job == base) {
            cache.resized(workspace.directory());
            editedInBase.addAll(edited);
        }
        Path config = workspace.config();
        String before = StateFiles.read(config);
        List<String> notes =
                new Configurator(make, job.config()).configure(job.sources().files(), job.added());
        boolean same = before.equals(StateFiles.read(config))
                && job.sources().files().keySet().containsAll(edited);
        return new Configured(make, notes, edited, same);
    }

    /** Builds a kernel from the active objects and caches it. Returns the number of files compiled. */
    private int compile(Job job) throws IOException {
        try {
            boolean complete = !workspace.active().get(State.BUILT).isEmpty();
            Configured version = configure(job, job.strict());
            Set<String> edited = version.edited();
            boolean relink = complete && version.sameRules() && canRelink(edited);
            int compiled = relink ? version.make().relink(edited) : image(job, version.make());
            workspace.active().set(State.BUILT, job.key());
            // Another run may be booting it.
            if (!isIntact(kernel(job))) {
                cache.publish(kernel(job), directory -> storeKernel(job, version, directory));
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
     * Whether these edits need no walk over all Makefiles: each file is merely compiled, or is left out by the config,
     * as most files of a rebase are. {@link Make#relink} notices if a host program reads one.
     */
    private boolean canRelink(Set<String> edited) throws IOException {
        if (edited.size() > FEW_FILES) {
            return false;
        }
        Set<String> others = new TreeSet<>(edited);
        others.removeIf(path -> Jobs.isOnlyCompiled(path) && hasObject(path));
        if (others.isEmpty()) {
            return true;
        }
        BuildRecords records = new BuildRecords(workspace);
        return others.stream().allMatch(path -> KERNEL_C_FILE.matcher(path).matches() && !hasObject(path))
                && Collections.disjoint(others, records.inputs(records.targets(tools)));
    }

    /** Runs a whole make. If few objects use the changed headers, a pass for early errors would not pay. */
    private int image(Job job, Make make) throws IOException {
        List<String> users = workspace
                .active()
                .get(State.REASONS)
                .lines()
                .map(line -> line.split("\\.o: ")[0])
                .toList();
        return users.isEmpty() || users.size() > FEW_FILES ? make.image(suspects(job)) : make.imageInOnePass(users);
    }

    private boolean hasObject(String path) {
        return Jobs.isSource(path) && Files.exists(workspace.objects().resolve(path.replaceFirst(".$", "o")));
    }

    /** The files that are most likely not to compile. */
    private Set<String> suspects(Job job) {
        Set<String> suspects = new TreeSet<>(job.strict());
        CompileError broken = brokenBase;
        if (broken != null) {
            suspects.addAll(broken.sources());
        } else if (job == base) {
            editedInBase.stream().filter(this::hasObject).limit(FEW_FILES).forEach(suspects::add);
        }
        return suspects;
    }

    private void storeKernel(Job job, Configured configured, Path directory) throws IOException {
        Files.copy(workspace.objects().resolve(Make.IMAGE), directory.resolve("Image"));
        Files.copy(workspace.objects().resolve("vmlinux"), directory.resolve("vmlinux"));
        Files.copy(workspace.config(), directory.resolve("config"));
        BuildRecords records = new BuildRecords(workspace);
        List<String> targets = records.targets(tools);
        Files.write(directory.resolve("inputs"), records.inputs(targets));
        Files.write(directory.resolve("warnings"), records.warnings(targets));
        Files.write(directory.resolve("notes"), configured.notes());
        Files.writeString(directory.resolve("layout"), configured.make().layout());
        Files.writeString(
                directory.resolve("source-root"),
                Make.DEBUG_PREFIX.resolve("source").toString());
        Files.writeString(directory.resolve("description"), job.name());
        Checksums.record(directory);
    }

    /**
     * Returns whether a cached kernel can be used. An older pagetwin may have cached the empty Image of a killed
     * objcopy.
     */
    private static boolean isIntact(Path kernel) {
        return Checksums.intact(kernel) && kernel.resolve("Image").toFile().length() > 0;
    }
}
