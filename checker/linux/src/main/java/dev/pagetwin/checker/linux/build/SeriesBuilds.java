package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.host.Checksums;
import dev.pagetwin.checker.host.Digest;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.linux.build.Jobs.Job;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.target.BadInput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The versions of one series, in the workspace that they share.
 *
 * <p>Makefiles, scripts and host programs run during a build. So objects are used again only by a version that would
 * run the same ones, and a series starts from a copy of the base's.
 */
final class SeriesBuilds {
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");

    private final BuildCache cache;
    private final Toolchain tools;
    private final BuildProgress progress;
    private final Series series;
    private final Workspace workspace;
    private final Jobs jobs;
    private final Job base;
    private final String lineage;

    private record Configured(Make make, List<String> notes) {}

    SeriesBuilds(
            Path tree, Series series, ConfigRequest config, BuildCache cache, Toolchain tools, BuildProgress progress)
            throws IOException {
        this.cache = cache;
        this.tools = tools;
        this.progress = progress;
        this.series = series;
        String release = release(tree, series.base());
        workspace = new Workspace(cache.workspaces()
                .resolve(release + "-" + Digest.of(config.user() + " " + config.debug(), Make.recipe())));
        if (!cache.root().toString().matches("[\\p{L}\\w/.+@~-]+")) {
            throw new BadInput(cache.root()
                    + ": found a space or special character, expected a path that kbuild accepts; use --cache");
        }
        progress.expect(Files.exists(workspace.objects().resolve("vmlinux")) ? 0 : expectedWork(config));
        progress.phase("reading the tree");
        Path empty = Files.createDirectories(cache.root().resolve("empty"));
        // With the workspace's name in each key, its lock also guards the kernels' directories.
        String builder = Directories.name(workspace.directory())
                + tools.run(empty, "gcc", "--version").out()
                + tools.run(empty, "ld", "--version").out()
                + Make.layoutRecipe();
        Snapshot disk = new Snapshot(tree, Overlay.NONE, cache.indexes().resolve(Digest.of(tree.toString())), progress);
        jobs = new Jobs(tree, disk, release, series, config, builder);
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
            throw new BadInput(tree + ": found no Makefile with VERSION and PATCHLEVEL, expected a Linux source tree");
        }
        String release = matcher.group(1) + "." + matcher.group(2);
        if (release.matches("[0-5]\\..*|6\\.0")) {
            throw new BadInput(tree + ": found Linux " + release + ", expected 6.1 or newer");
        }
        return release;
    }

    /** A rough guess for the first estimate: two files for each option of a full config. */
    private static int expectedWork(ConfigRequest config) {
        return Math.max(
                BuildProgress.TYPICAL_WORK,
                2 * Collections.frequency(config.user().values(), "y"));
    }

    private Job job(Overlay version) throws IOException {
        return version.equals(series.base()) ? base : jobs.of(version, lineage);
    }

    private Path kernel(Job job) {
        return cache.kernels().resolve(jobs.release() + "-" + job.key());
    }

    /** Does the work under the workspace's lock, unless the job's kernel is cached by then. */
    private void unlessCached(Job job, Directories.Work work) throws IOException {
        while (!Checksums.intact(kernel(job))
                && !cache.tryLocked(workspace.directory(), locked -> {
                    if (!Checksums.intact(kernel(job))) {
                        work.fill(locked);
                    }
                })) {
            progress.phase("waiting for another build");
            BuildProgress.pause();
        }
    }

    /** The options that the changed code needs on top of this config. */
    List<String> neededOptions() throws IOException {
        Job patched = job(series.patched());
        NeededOptions needed = new NeededOptions(jobs.tree(), series, patched.config(), patched.added());
        Path answer = workspace.directory().resolve("needed").resolve(Digest.of(lineage, needed.key()));
        Directories.Work choose = locked -> {
            if (!workspace.hasBuilt(base.key())) {
                configure(base);
            }
            Configurator configurator = new Configurator(configure(patched).make(), patched.config());
            StateFiles.write(answer, String.join("\n", configurator.choose(patched.sources().files(), needed)));
        };
        try {
            while (needed.possible() && !Files.exists(answer) && !cache.tryLocked(workspace.directory(), choose)) {
                progress.phase("waiting for another build");
                BuildProgress.pause();
            }
        } catch (BadInput reportedByTheBuild) {
            progress.checkStop();
        }
        return StateFiles.read(answer).lines().toList();
    }

    void compileChanged() throws IOException {
        Job patched = job(series.patched());
        Set<String> changed = jobs.changed(series.patched());
        Set<String> sources = new TreeSet<>(changed);
        sources.removeIf(path -> !path.matches(".*\\.[cS]"));
        unlessCached(patched, locked -> {
            boolean cold = !workspace.hasBuilt(base.key());
            // Otherwise the build itself compiles nothing else, or must compile unchanged files to find an error.
            boolean useful = cold || !sources.isEmpty() && !sources.equals(changed);
            if (patched == base || !useful || cold && !compilesInBase(Set.of())) {
                return;
            }
            try {
                configure(patched).make().only(sources);
            } catch (BadInput e) {
                if (!cold || compilesInBase(sources)) {
                    throw e;
                }
            }
        });
    }

    private boolean compilesInBase(Set<String> sources) throws IOException {
        try {
            configure(base).make().only(sources);
            return true;
        } catch (BadInput reportedByTheBuild) {
            return false;
        }
    }

    Build build(Overlay version) throws IOException {
        Job job = job(version);
        Path kernel = kernel(job);
        AtomicInteger compiled = new AtomicInteger();
        unlessCached(job, locked -> {
            if (job != base && !workspace.hasBuilt(base.key())) {
                catchUp();
            }
            compiled.set(compile(job));
        });
        return new Build(
                kernel,
                Files.readString(kernel.resolve("source-root")),
                Set.copyOf(Files.readAllLines(kernel.resolve("inputs"))),
                Files.readAllLines(kernel.resolve("notes")),
                compiled.get());
    }

    /** The workspace has the objects of another base, or of one that does not build. */
    private void catchUp() throws IOException {
        try {
            compile(base);
        } catch (BadInput theSeriesMayFixIt) {
            progress.checkStop();
        }
    }

    /** Puts a version's sources, objects and config into the workspace. */
    private Configured configure(Job job) throws IOException {
        Toolchain all = new Toolchain(tools.prefix(), HostTools.addTo(tools.sandbox(), workspace.directory()));
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.phase("copying sources");
        if (job == base) {
            workspace.useBaseObjects(Jobs.rules(base));
        } else {
            workspace.useSeriesObjects(lineage, base.sources(), base.key(), progress);
        }
        progress.expect(
                workspace.outdated(workspace.sync(job.sources(), job.strict(), progress), expectedWork(job.config())));
        Make make = new Make(workspace, all, job.strict(), progress);
        return new Configured(
                make,
                new Configurator(make, job.config()).configure(job.sources().files(), job.added()));
    }

    private int compile(Job job) throws IOException {
        Configured configured = configure(job);
        int compiled = configured.make().image();
        if (job == base) {
            workspace.built(base.key());
        }
        // Another run may be booting it.
        if (!Checksums.intact(kernel(job))) {
            Directories.whole(kernel(job), directory -> keep(job, configured, directory));
        }
        return compiled;
    }

    private void keep(Job job, Configured configured, Path directory) throws IOException {
        Files.copy(workspace.objects().resolve(Make.IMAGE), directory.resolve("Image"));
        Files.copy(workspace.objects().resolve("vmlinux"), directory.resolve("vmlinux"));
        Files.copy(workspace.objects().resolve(".config"), directory.resolve("config"));
        Files.write(directory.resolve("inputs"), workspace.inputs(tools));
        Files.write(directory.resolve("notes"), configured.notes());
        Files.writeString(directory.resolve("layout"), configured.make().layout());
        Files.writeString(directory.resolve("source-root"), workspace.source().toString());
        Files.writeString(directory.resolve("description"), job.name());
        Checksums.record(directory);
    }
}
