package dev.pagetwin.checker.kernel.build;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.kernel.patch.Overlay;
import dev.pagetwin.checker.kernel.patch.Series;
import dev.pagetwin.checker.search.Progress;
import dev.pagetwin.checker.stop.Stop;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds arm64 kernels from a tree without modifying it.
 *
 * <p>Kernels are cached by the content of their sources, the config and the compiler. All trees of one release share a
 * workspace for each config, so only files that differ are compiled again.
 */
public final class KernelBuilder {
    private static final Pattern RELEASE = Pattern.compile("(?m)^VERSION *= *(\\d{1,4})\\s+PATCHLEVEL *= *(\\d{1,4})$");
    private static final List<String> HOST_TOOLS =
            List.of("make", "gcc", "flex", "bison", "bc", "perl", "bash", "awk", "find", "setsid");
    private static final List<String> CROSS_TOOLS = List.of("gcc", "ld", "ar", "nm", "objcopy");

    private final Path tree;
    private final ConfigRequest config;
    private final BuildCache cache;
    private final String crossPrefix;
    private final BuildProgress progress;

    /** One version to build, with the C files that it changes and the options that it adds. */
    private record Job(Snapshot sources, ConfigRequest config, Set<String> strict, List<String> added, String name) {}

    /**
     * @param config a fragment on top of the default config, or a full config
     * @param debug adds KASAN and lockdep
     * @param crossPrefix kbuild's {@code CROSS_COMPILE}
     */
    public KernelBuilder(
            Path tree,
            @Nullable Path config,
            boolean debug,
            Path cacheDirectory,
            String crossPrefix,
            Progress progress,
            Stop stop) {
        this.tree = tree.toAbsolutePath().normalize();
        this.config = ConfigRequest.read(config, debug);
        this.cache = new BuildCache(cacheDirectory);
        // kbuild would compile everything again for another spelling of the same compiler.
        Path compiler = locate(crossPrefix + "gcc");
        this.crossPrefix = compiler == null ? crossPrefix : compiler.toString().replaceFirst("gcc$", "");
        this.progress = new BuildProgress(progress, stop);
    }

    /**
     * Builds {@code version}, which is the series' base or the kernel after one of its patches.
     *
     * @throws BadInput if the tree, the config or the host's tools give no kernel
     * @throws Unsupported if the build was stopped
     */
    public Build build(Series series, Overlay version) {
        try {
            String release = release(version);
            checkHost();
            Workspace workspace = new Workspace(cache.workspaces()
                    .resolve(release + "-" + Digest.of(config.user() + " " + config.debug(), Make.recipe())));
            progress.expect(Files.exists(workspace.objects().resolve("vmlinux")) ? 0 : expectedWork());
            progress.phase("reading the tree");
            Job job = job(series, version, release);
            Path kernel = cache.kernels().resolve(release + "-" + key(job, workspace));
            AtomicInteger compiled = new AtomicInteger();
            while (!Files.isDirectory(kernel)
                    && !cache.tryLocked(
                            workspace.directory(), locked -> compiled.set(compile(job, workspace, kernel)))) {
                progress.phase("waiting for another build");
                BuildProgress.pause();
            }
            return new Build(
                    kernel,
                    Files.readString(kernel.resolve("source-root")),
                    Set.copyOf(Files.readAllLines(kernel.resolve("inputs"))),
                    Files.readAllLines(kernel.resolve("notes")),
                    compiled.get());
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

    private String release(Overlay version) throws IOException {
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

    private static @Nullable Path locate(String tool) {
        if (!tool.contains("/")) {
            return Subprocess.onPath(tool);
        }
        return Files.isExecutable(Path.of(tool)) ? Path.of(tool).toAbsolutePath() : null;
    }

    static List<String> missingTools(String crossPrefix) {
        return Stream.concat(HOST_TOOLS.stream(), CROSS_TOOLS.stream().map(tool -> crossPrefix + tool))
                .filter(tool -> locate(tool) == null)
                .toList();
    }

    private void checkHost() {
        List<String> missing = missingTools(crossPrefix);
        if (!missing.isEmpty()) {
            throw new BadInput(
                    "building a kernel needs programs that are not installed: " + String.join(", ", missing));
        }
        if (!cache.root().toString().matches("[\\p{L}\\w/.+@~-]+")) {
            throw new BadInput(cache.root()
                    + ": found a space or special character, expected a path that kbuild accepts; use --cache");
        }
    }

    /** A rough guess for the first estimate: two files for each option of a full config. */
    private int expectedWork() {
        return Math.max(
                BuildProgress.TYPICAL_WORK,
                2 * Collections.frequency(config.user().values(), "y"));
    }

    private Job job(Series series, Overlay version, String release) throws IOException {
        Set<String> paths = new TreeSet<>();
        Stream.of(series.base(), version, series.patched())
                .forEach(one -> paths.addAll(one.files().keySet()));
        Set<String> strict = new TreeSet<>();
        for (String path : paths) {
            if (path.endsWith(".c")
                    && !Snapshot.read(tree, version, path).equals(Snapshot.read(tree, series.base(), path))) {
                strict.add(path);
            }
        }
        Kconfig kconfig = Kconfig.read(tree, version, paths);
        Set<String> added = kconfig.addedSince(Kconfig.read(tree, series.base(), paths));
        // The user's config may name options that only a later patch adds.
        Set<String> later = Kconfig.read(tree, series.patched(), paths).addedSince(kconfig);
        return new Job(
                new Snapshot(tree, version, cache.indexes().resolve(Digest.of(tree.toString())), progress),
                config.without(later),
                strict,
                added.stream().filter(kconfig::isSwitch).toList(),
                "Linux " + release + " from " + tree
                        + (version.equals(series.base()) ? "" : " with " + series.description()) + ", "
                        + config.origin() + (config.debug() ? ", debug" : ""));
    }

    /** Includes the workspace's name, so that its lock also guards the kernel's directory. */
    private String key(Job job, Workspace workspace) throws IOException {
        return Digest.of(
                job.sources().digest(),
                job.config().text(List.of()),
                job.added().toString(),
                job.strict().toString(),
                Directories.name(workspace.directory()),
                toolVersion("gcc"),
                toolVersion("ld"));
    }

    private String toolVersion(String tool) {
        return new Subprocess(crossPrefix + tool, "--version")
                .run(cache.root(), Duration.ofMinutes(1))
                .out();
    }

    private int compile(Job job, Workspace workspace, Path kernel) throws IOException {
        if (Files.isDirectory(kernel)) {
            return 0;
        }
        StateFiles.write(workspace.directory().resolve("description"), "workspace, last used for " + job.name());
        progress.phase("copying sources");
        progress.expect(workspace.outdated(workspace.sync(job.sources(), job.strict(), progress), expectedWork()));
        Make make = new Make(workspace, crossPrefix, job.strict(), progress);
        List<String> notes =
                new Configurator(make, job.config()).configure(job.sources().files(), job.added());
        int compiled = make.image();
        Directories.whole(kernel, directory -> {
            Files.copy(workspace.objects().resolve("arch/arm64/boot/Image"), directory.resolve("Image"));
            Files.copy(workspace.objects().resolve("vmlinux"), directory.resolve("vmlinux"));
            Files.copy(workspace.objects().resolve(".config"), directory.resolve("config"));
            Files.write(directory.resolve("inputs"), workspace.inputs(crossPrefix));
            Files.write(directory.resolve("notes"), notes);
            Files.writeString(
                    directory.resolve("source-root"), workspace.source().toString());
            Files.writeString(directory.resolve("description"), job.name());
        });
        return compiled;
    }
}
