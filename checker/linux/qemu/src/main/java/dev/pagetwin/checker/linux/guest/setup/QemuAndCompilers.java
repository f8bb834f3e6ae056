package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.vm.QemuVersion;
import dev.pagetwin.checker.linux.guest.vm.ToolVersions;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Provides QEMU, the cross compiler and bubblewrap, each once it has passed a short trial, and compiles the plugin and
 * the executor. The caller must hold the setup lock.
 */
final class QemuAndCompilers {
    private final KernelCache cache;
    private final DebianDownloads downloads;

    /** The clang and lld that build kernels; null to build with gcc. */
    private @Nullable Llvm llvm;

    // These four are null until first needed. turnSandboxOff() sets the sandbox earlier.
    private @Nullable Sandbox sandbox;
    private @Nullable VmHost qemuHost;
    private @Nullable Toolchain toolchain;
    private GuestProgram.@Nullable Binary executor;

    private final Consumer<String> log;
    private final Stop stop;

    private boolean usesPath = true;

    QemuAndCompilers(KernelCache cache, DebianDownloads downloads, Consumer<String> log, Stop stop) {
        this.cache = cache;
        this.downloads = downloads;
        this.log = log;
        this.stop = stop;
    }

    void turnSandboxOff() {
        sandbox = Sandbox.NONE;
    }

    void buildWith(@Nullable Llvm llvm) {
        this.llvm = llvm;
        toolchain = null;
    }

    boolean isSandboxChosen() {
        return sandbox != null;
    }

    Sandbox sandbox() {
        if (sandbox != null) {
            return sandbox;
        }
        Path directory = cache.bubblewrapDirectory();
        Path cached = directory.resolve(Bubblewrap.PROGRAM);
        Function<Path, Sandbox> trial = program -> Bubblewrap.trial(program, cache.scratch());
        Supplier<Apt.Fetched> fetch = () -> Bubblewrap.fetch(downloads.hostApt(), directory);
        try {
            List<Path> onPath = HostPackages.findOnPath(List.of(Bubblewrap.PROGRAM));
            sandbox = findOrFetch("sandbox", cached, onPath, trial, fetch);
            return sandbox;
        } catch (SetupException e) {
            if (!isInterruptedOrDiskFull()) {
                // Otherwise later runs would prefer the fetched bubblewrap to one that the user installs.
                Bubblewrap.discard(directory);
            }
            throw new SetupException(
                    "no sandbox can be made: " + e.getMessage() + "; "
                            + Bubblewrap.advice(Bubblewrap.USER_NAMESPACE_SYSCTL),
                    e);
        }
    }

    /** Call this before another tool's trial. Otherwise that tool would get the blame, and be fetched in vain. */
    private void requireWorkingSandbox() {
        sandbox();
    }

    VmHost workingQemu() {
        if (qemuHost == null) {
            requireWorkingSandbox();
            // Compile the plugin before the trial too, so that QEMU is not blamed if that fails.
            GuestProgram.Binary plugin = plugin();
            Path cached = cache.qemuDirectory().resolve(Qemu.PROGRAM);
            List<Path> onPath = HostPackages.findOnPath(List.of(Qemu.PROGRAM));
            Function<Path, VmHost> trial = program -> tryQemu(program, plugin);
            Supplier<Apt.Fetched> fetch = () -> Qemu.fetch(downloads.hostApt(), cache.qemuDirectory());
            qemuHost = findOrFetch("QEMU", cached, onPath, trial, fetch);
        }
        return qemuHost;
    }

    void adoptQemu(Path qemu) {
        tryQemu(qemu.toAbsolutePath(), plugin());
        Qemu.linkIntoCache(qemu.toAbsolutePath(), cache.qemuDirectory());
    }

    private VmHost tryQemu(Path program, GuestProgram.Binary plugin) {
        String version = Qemu.version(program, cache.scratch());
        VmHost candidate = new VmHost(
                sandboxFor(program, cache.qemuDirectory()), program, QemuVersion.parse(version), plugin.file());
        Directories.withTemporary(cache.scratch(), work -> Qemu.trial(candidate, work));
        String executorCompiler = ToolVersions.UNKNOWN.executorCompiler(); // Setup fills this in later
        return candidate.withVersions(new ToolVersions(version, executorCompiler, plugin.compiler()));
    }

    Toolchain toolchain() {
        if (toolchain == null) {
            requireWorkingSandbox();
            Path directory = cache.compilerDirectory();
            Path cached = FetchedCompiler.gccIn(directory);
            Function<Path, Toolchain> trial = gcc -> Compiler.trial(gcc, sandboxFor(gcc, directory), cache.scratch());
            Supplier<Apt.Fetched> fetch = () -> FetchedCompiler.fetch(downloads.hostApt(), directory);
            Toolchain gnu = findOrFetch("compiler", cached, Compiler.onPath(), trial, fetch);
            toolchain = llvm == null ? gnu : llvm.combinedWith(gnu, cache.scratch());
        }
        return toolchain;
    }

    GuestProgram.Binary executor() {
        GuestProgram.Binary binary = executor;
        if (binary == null) {
            List<Path> installed = installedCrossCompilers();
            binary = GuestProgram.executor(cache).cachedOrCompiled(installed, /* working= */ this::crossGcc);
            executor = binary;
        }
        return binary;
    }

    private List<Path> installedCrossCompilers() {
        return usesPath() ? Compiler.installed(cache) : List.of(crossGcc());
    }

    private Path crossGcc() {
        return Path.of(toolchain().prefix() + "gcc");
    }

    private GuestProgram.Binary plugin() {
        return GuestProgram.plugin(cache)
                .cachedOrCompiled(HostPackages.findOnPath(List.of("cc")), QemuAndCompilers::hostCompiler);
    }

    private static Path hostCompiler() {
        MissingPrograms.requireNone(HostPackages.missing(List.of("cc")));
        return HostPackages.findOnPath(List.of("cc")).get(0);
    }

    private Sandbox sandboxFor(Path program, Path cacheDirectory) {
        // A link in the cache points to the user's own program, which needs files of the host.
        boolean wasFetched = program.startsWith(cacheDirectory) && !Files.isSymbolicLink(program);
        return wasFetched ? sandbox().withReadable(cacheDirectory) : sandbox().withProgram(program);
    }

    // Picks the copy of a tool that passes its trial: the cache's, one on PATH, or a new download.

    void ignorePath() {
        usesPath = false;
    }

    private boolean usesPath() {
        return usesPath;
    }

    /**
     * If the cache has a copy, PATH is not tried: the user has chosen that copy, or a run has fetched it.
     *
     * @param trial throws {@link SetupException} if a candidate does not work
     * @param fetch downloads the tool to {@code cached}
     */
    private <T> T findOrFetch(
            String name, Path cached, List<Path> onPath, Function<Path, T> trial, Supplier<Apt.Fetched> fetch) {
        List<Path> candidates = new ArrayList<>();
        if (Files.exists(cached)) {
            candidates.add(cached);
        } else if (usesPath) {
            candidates.addAll(onPath);
        }
        for (Path program : candidates) {
            try {
                return trial.apply(program);
            } catch (SetupException e) {
                if (isInterruptedOrDiskFull()) {
                    throw e;
                }
                log.accept(name + ": passing over " + e.getMessage());
            }
        }
        // Without apt nothing can be fetched. If PATH is ignored, fetch.get() reports the missing apt.
        if (usesPath && !Apt.isAvailable()) {
            String program = Directories.name(cached);
            throw new SetupException(
                    candidates.isEmpty()
                            ? HostPackages.advice(List.of(program))
                            : "found no working " + program + ", and no apt to fetch another");
        }
        downloads.report(name, fetch.get());
        return trial.apply(cached);
    }

    /** After Ctrl-C or on a full disk every trial fails, which says nothing about the program. */
    private boolean isInterruptedOrDiskFull() {
        return stop.shouldStop() || DiskSpace.shortage(cache.root()).isPresent();
    }
}
