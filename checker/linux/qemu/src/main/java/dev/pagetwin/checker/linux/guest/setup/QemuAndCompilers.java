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
 * Provides the programs that {@link Setup} needs on the host: QEMU, a cross compiler for arm64, and bubblewrap, which
 * sandboxes the other two. It also compiles pagetwin's QEMU plugin and the executor, the guest's init process.
 *
 * <p>Each is obtained on first use. A tool is taken from the cache or from PATH if it passes a trial run, and is
 * otherwise downloaded from Debian. The caller must hold the {@link SetupLock}.
 */
final class QemuAndCompilers {
    private final KernelCache cache;
    private final DebianDownloads downloads;
    private final Consumer<String> log;
    private final Stop stop;

    /** Whether tools on PATH may be used. */
    private boolean usesPath = true;

    /** The clang and lld that build kernels; null to build with gcc. */
    private @Nullable Llvm llvm;

    // Each of these four fields is null until its tool is first needed. turnSandboxOff() sets the sandbox earlier.
    private @Nullable Sandbox sandbox;
    private @Nullable VmHost qemuHost;
    private @Nullable Toolchain toolchain;
    private GuestProgram.@Nullable Binary executor;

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

    void ignorePath() {
        usesPath = false;
    }

    /** Whether the sandbox has already passed its trial, or is turned off. */
    boolean isSandboxChosen() {
        return sandbox != null;
    }

    /** Returns a sandbox that has passed its trial, or {@link Sandbox#NONE} if the sandbox is turned off. */
    Sandbox sandbox() {
        if (sandbox != null) {
            return sandbox;
        }
        Path directory = cache.bubblewrapDirectory();
        try {
            sandbox = findOrFetch(
                    "sandbox",
                    directory.resolve(Bubblewrap.PROGRAM),
                    HostPackages.findOnPath(List.of(Bubblewrap.PROGRAM)),
                    program -> Bubblewrap.trial(program, cache.scratch()),
                    () -> Bubblewrap.fetch(downloads.hostApt(), directory));
            return sandbox;
        } catch (SetupException e) {
            if (!isInterruptedOrDiskFull()) {
                // Delete the fetched bubblewrap, since it would hide a working one that the user installs.
                Bubblewrap.discard(directory);
            }
            throw new SetupException(
                    "no sandbox can be made: " + e.getMessage() + "; "
                            + Bubblewrap.advice(Bubblewrap.USER_NAMESPACE_SYSCTL),
                    e);
        }
    }

    /** Returns a QEMU that has passed its trial, together with its sandbox. */
    VmHost workingQemu() {
        if (qemuHost == null) {
            // Get the sandbox and the plugin first. If one of them failed during QEMU's trial, QEMU would get the
            // blame, and another QEMU would be fetched in vain.
            sandbox();
            GuestProgram.Binary plugin = plugin();
            qemuHost = findOrFetch(
                    "QEMU",
                    cache.qemuDirectory().resolve(Qemu.PROGRAM),
                    HostPackages.findOnPath(List.of(Qemu.PROGRAM)),
                    program -> tryQemu(program, plugin),
                    () -> Qemu.fetch(downloads.hostApt(), cache.qemuDirectory()));
        }
        return qemuHost;
    }

    /** Tests the user's QEMU. If it works, a link in the cache makes later runs use it too. */
    void adoptQemu(Path qemu) {
        tryQemu(qemu.toAbsolutePath(), plugin());
        Qemu.linkIntoCache(qemu.toAbsolutePath(), cache.qemuDirectory());
    }

    /** The trial of a QEMU program: checks that it runs the plugin in the sandbox, and throws if it does not. */
    private VmHost tryQemu(Path program, GuestProgram.Binary plugin) {
        String version = Qemu.version(program, cache.scratch());
        VmHost candidate = new VmHost(
                sandboxFor(program, cache.qemuDirectory()), program, QemuVersion.parse(version), plugin.file());
        Directories.withTemporary(cache.scratch(), work -> Qemu.trial(candidate, work));
        // The executor's compiler is not known yet. Setup fills it in.
        return candidate.withVersions(
                new ToolVersions(version, ToolVersions.UNKNOWN.executorCompiler(), plugin.compiler()));
    }

    /** Returns a cross gcc that has passed its trial, together with clang and lld if {@link #llvm} is set. */
    Toolchain toolchain() {
        if (toolchain == null) {
            // As for QEMU, get the sandbox first, so that its failure is not blamed on the compiler.
            sandbox();
            Path directory = cache.compilerDirectory();
            Toolchain gnu = findOrFetch(
                    "compiler",
                    Compiler.fetchedGccIn(directory),
                    Compiler.onPath(),
                    gcc -> Compiler.trial(gcc, sandboxFor(gcc, directory), cache.scratch()),
                    () -> Compiler.fetch(downloads.hostApt(), directory));
            toolchain = llvm == null ? gnu : llvm.combinedWith(gnu, cache.scratch());
        }
        return toolchain;
    }

    /** Returns the executor, from the cache if possible. Otherwise compiles it with the cross compiler. */
    GuestProgram.Binary executor() {
        GuestProgram.Binary binary = executor;
        if (binary == null) {
            // If PATH is ignored, fetch the compiler first, so that only a binary of that compiler is reused.
            List<Path> installed = usesPath ? Compiler.installed(cache) : List.of(crossGcc());
            binary = GuestProgram.executor(cache).cachedOrCompiled(installed, this::crossGcc);
            executor = binary;
        }
        return binary;
    }

    private Path crossGcc() {
        return Path.of(toolchain().prefix() + "gcc");
    }

    /** Returns the QEMU plugin, from the cache if possible. Otherwise compiles it with the host's {@code cc}. */
    private GuestProgram.Binary plugin() {
        return GuestProgram.plugin(cache)
                .cachedOrCompiled(HostPackages.findOnPath(List.of("cc")), QemuAndCompilers::hostCompiler);
    }

    private static Path hostCompiler() {
        MissingPrograms.requireNone(HostPackages.missing(List.of("cc")));
        return HostPackages.findOnPath(List.of("cc")).get(0);
    }

    /**
     * Returns a working tool. The candidates are the cached copy if it exists, and otherwise the programs on PATH. If
     * no candidate passes its trial, the tool is fetched. A cached copy is preferred because it exists only if the user
     * chose it, or if PATH had no working program before.
     *
     * @param name the tool's name in the log
     * @param trial tests a candidate, and throws {@link SetupException} if it does not work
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
        // Without apt nothing can be fetched, so say what is wrong with PATH. If PATH is ignored, fetch.get() below
        // reports the missing apt instead.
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

    /**
     * Returns a sandbox that can see the files that this program needs. A fetched program lies in the cache directory
     * {@code bundle}, and needs only that directory. Any other program needs files of the host. A link in
     * {@code bundle} points to the user's own program, so it needs files of the host too.
     */
    private Sandbox sandboxFor(Path program, Path bundle) {
        return program.startsWith(bundle) && !Files.isSymbolicLink(program)
                ? sandbox().reading(bundle)
                : sandbox().running(program);
    }
}
