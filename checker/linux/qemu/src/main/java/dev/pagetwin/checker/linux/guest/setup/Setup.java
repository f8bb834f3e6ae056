package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.QemuVersion;
import dev.pagetwin.checker.linux.guest.vm.ToolVersions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Provides all that is needed to build and boot a kernel, and keeps it in the {@link KernelCache}:
 *
 * <ul>
 *   <li>three tools: QEMU, a cross compiler for arm64, and bubblewrap, which sandboxes the other two;
 *   <li>pagetwin's two C programs: the QEMU plugin, and the executor, which is the guest's init process;
 *   <li>Debian's ("stock") kernels, their sources, and a C library for the guest.
 * </ul>
 *
 * <p>Each is obtained on first use. A tool is taken from the cache or from PATH if it passes a <em>trial</em>, a short
 * test run. Otherwise it is fetched with {@link Apt}. All work on the cache is done under the {@link SetupLock}, which
 * keeps other runs of pagetwin out. A <em>suite</em> is a Debian release, such as trixie.
 */
public final class Setup {
    /** The memory of a NUMA node that suffices for a distribution's kernel. */
    public static final int DEFAULT_MEGABYTES = 192;

    /** With 16K pages a huge page has 32 MB instead of 2 MB, so a guest needs this much more memory in each node. */
    private static final int EXTRA_MEGABYTES_FOR_16K_PAGES = 384;

    /** The offset of the flags in the header of an arm64 Image. Bits 1 and 2 give the page size. */
    private static final int IMAGE_FLAGS = 24;

    private static final int PAGE_SIZE_MASK = 3 << 1;
    private static final int PAGE_SIZE_16K = 2 << 1;

    private final Stop stop;
    private final KernelCache cache;
    /** The Debian mirror from which packages are fetched. */
    private final Mirror mirror;

    private final Consumer<String> log;
    private final Consumer<String> progress;
    /** The apt configuration for each suite and architecture. It is valid only while the lock is held. */
    private final Map<String, Apt> apts = new HashMap<>();

    /** The downloads so far, for {@link #reportTotal}. */
    private final List<Apt.Fetched> fetched = new ArrayList<>();

    /**
     * The name of this run's own directory for apt. An apt process of a killed run may still be alive, and hold the
     * lock of that run's directory.
     */
    private final String aptSession = UUID.randomUUID().toString();

    /** Whether tools on PATH may be used. */
    private boolean usesPath = true;

    /** The clang and lld that build kernels; null to build with gcc. */
    private @Nullable Llvm llvm;

    // Each of these four fields is null until its tool is first needed. withoutSandbox() sets the sandbox earlier.
    private @Nullable Sandbox sandbox;
    private @Nullable VmHost qemuHost;
    private @Nullable Toolchain toolchain;
    private GuestProgram.@Nullable Binary executor;

    /**
     * @param log receives one line per item fetched or built
     * @param progress receives progress messages
     * @param stop ends the wait for another run that is filling the cache
     */
    public Setup(KernelCache cache, Mirror mirror, Consumer<String> log, Consumer<String> progress, Stop stop) {
        this.stop = stop;
        this.cache = cache;
        this.mirror = mirror;
        this.log = log;
        this.progress = progress;
    }

    public KernelCache cache() {
        return cache;
    }

    /** Turns the sandbox off for builds and guests. */
    public Setup withoutSandbox() {
        sandbox = Sandbox.NONE;
        return this;
    }

    /** Builds kernels with clang and lld, or with gcc if {@code llvm} is null. */
    public Setup buildingWith(@Nullable Llvm llvm) {
        this.llvm = llvm;
        toolchain = null;
        return this;
    }

    /** Fetches QEMU, the cross compiler and bubblewrap even if PATH has them. */
    public Setup ignoringPath() {
        usesPath = false;
        return this;
    }

    /**
     * Fills the cache with the tools and with the given stock kernels, and logs what is ready.
     *
     * @param kernels versions such as {@code 6.12} or {@code newest}
     * @param qemu a QEMU executable to use instead of Debian's, or null
     * @throws SetupException if a tool or a kernel cannot be had
     */
    public void run(List<String> kernels, @Nullable Path qemu) {
        List<KernelVersion> versions =
                kernels.stream().map(KernelVersion::of).distinct().toList();
        withLock(() -> {
            if (qemu != null) {
                // Test the user's QEMU. If it works, a link in the cache makes later runs use it too.
                tryQemu(qemu.toAbsolutePath(), plugin());
                Qemu.use(qemu.toAbsolutePath(), cache.qemuDirectory());
            }
            if (!missingPrograms(/* needsCrossCompiler= */ true).isEmpty()) {
                // The user has to install something anyway. So also list the missing tools for kernel builds, so that
                // the user can install everything in one go.
                requireNoneMissing(missingForBuilds());
            }
            Path program = workingQemu().qemu();
            for (KernelVersion version : versions) {
                KernelImage image = kernel(version);
                // The result is not needed. The call puts the executor and the initramfs into the cache.
                guestFor(image, DEFAULT_MEGABYTES);
                log.accept("kernel " + image.name() + ": " + image.release() + " is ready");
            }
            log.accept("QEMU: version " + Qemu.version(program, cache.scratch()) + ", " + program);
            log.accept("compiler: " + compiler().prefix() + "gcc");
            log.accept("sandbox: " + (sandbox().confines() ? sandbox().bubblewrap() : "none"));
            // withLock() demands a result, which is ignored here.
            return program;
        });
        reportTotal();
    }

    /** A kernel that is ready to boot. */
    public record Prepared(KernelImage image, VmConfig vm) {}

    /**
     * Prepares a kernel for booting.
     *
     * @param kernel one version of a stock kernel, or the paths of the user's kernel as {@link BuiltKernel#at} takes
     *     them
     * @param modules a separate directory or package with the modules of the user's kernel, or null
     * @throws SetupException if the kernel or a tool cannot be had
     */
    public Prepared prepare(List<String> kernel, @Nullable Path modules) {
        return withLock(() -> {
            // The executor must be compiled only if the cache has no binary of it from any compiler.
            boolean mustCompileExecutor =
                    GuestProgram.executor(cache).anyBuild().isEmpty();
            requireNoneMissing(missingPrograms(mustCompileExecutor));
            // Tell the paths of a kernel that the user has built from the version of a stock kernel.
            boolean isUsersKernel = BuiltKernel.names(kernel);
            if (isUsersKernel) {
                KernelImage own =
                        new BuiltKernel(cache).at(kernel.stream().map(Path::of).toList(), modules);
                return new Prepared(own, guestFor(own, DEFAULT_MEGABYTES));
            }
            KernelVersion version = KernelVersion.of(kernel.get(0));
            // Get QEMU before the kernel: its download includes xz, which is needed to unpack the kernel's modules.
            workingQemu();
            KernelImage stock = kernel(version);
            return new Prepared(stock, guestFor(stock, DEFAULT_MEGABYTES));
        });
    }

    /**
     * Returns the configuration of a guest that boots an image, with {@code megabytes} of memory in each NUMA node. The
     * image's module directory need not exist.
     *
     * @throws SetupException if QEMU, the plugin or the executor cannot be had
     */
    public VmConfig vm(KernelImage image, int megabytes) {
        return withLock(() -> guestFor(image, megabytes));
    }

    /**
     * Adapts a guest that was configured on another machine of a cluster, so that the guest can run here. The result
     * uses this machine's QEMU and plugin. {@code image} and {@code initramfs} are local copies of the guest's files.
     *
     * @throws SetupException if QEMU or the plugin cannot be had
     */
    public VmConfig adopt(VmConfig vm, Path image, Path initramfs) {
        // If the user has turned the sandbox off on the other machine, turn it off here too.
        if (!vm.host().sandbox().confines()) {
            withoutSandbox();
        }
        return withLock(() -> vm.on(workingQemu(), image, initramfs));
    }

    /**
     * Returns the tools that build a kernel.
     *
     * @throws SetupException if no cross compiler or no sandbox works
     */
    public Toolchain toolchain() {
        return withLock(this::compiler);
    }

    /**
     * Returns a new initramfs archive, to which the caller adds a user's program that is to run in the guest. The
     * archive already holds {@link Protocol#COMMAND_DISK}, the ext4 image that is the program's working directory.
     *
     * @throws SetupException if mke2fs fails
     */
    public Cpio programArchive() {
        return withLock(new GuestFiles(cache)::workDisk);
    }

    /**
     * Returns a sysroot with Debian's arm64 libc and the libraries of mm's selftests. If the cache lacks the sysroot
     * and the host has no apt, the returned directory does not exist.
     *
     * @throws SetupException if the download fails
     */
    public Path libc() {
        return withLock(() -> {
            Path directory = cache.root().resolve("libc");
            if (!Files.exists(directory) && Apt.available()) {
                List<String> packages = List.of("libc6-dev", "libcap-dev", "libnuma-dev", "liburing-dev", "libstdc++6");
                // The lambda picks from the unpacked packages the files that the cache keeps.
                reportFetched(
                        "libc", apt(Suite.TRIXIE, "arm64").install(packages, directory, (unpacked, destination) -> {
                            Files.move(unpacked.resolve("usr"), destination.resolve("usr"));
                            Files.createSymbolicLink(destination.resolve("lib"), Path.of("usr/lib"));
                        }));
            }
            return directory;
        });
    }

    /**
     * Unpacks Debian's kernel sources, which are GPL-2.0, as a new directory. Returns the version of their Debian
     * package.
     *
     * @param tree the directory to create
     * @param directories the parts of the tree to keep. An empty list keeps the whole tree
     * @throws SetupException if the version cannot be found, fetched or unpacked
     */
    public String sources(String version, Path tree, List<String> directories) {
        return withLock(() -> {
            // Find the newest source package of this version, and the suite that offers it.
            KernelVersion.Offer offer = KernelVersion.of(version)
                    .offer(suite -> apt(suite, "arm64").named(Pattern.compile("linux-source-\\d.*")), log);
            Apt.PackageVersion sourcePackage = offer.offered();
            String name = sourcePackage.name();
            apt(offer.suite(), "arm64").installExactly(List.of(sourcePackage), tree, (unpacked, destination) -> {
                progress.accept("unpacking " + name);
                String archive = unpacked + "/usr/src/" + name + ".tar.xz";
                List<String> tar =
                        new ArrayList<>(List.of("tar", "--strip-components=1", "-I" + cache.xz(), "-xf", archive));
                directories.forEach(directory -> tar.add(name + "/" + directory));
                new Subprocess(tar)
                        .in(destination)
                        .run(unpacked, Duration.ofMinutes(15))
                        .orThrow(name + ": cannot be unpacked, ");
                // Debian appends rules to .gitignore that make git ignore the whole tree, so delete them. A failure is
                // ignored, since a partial tree has no .gitignore.
                new Subprocess("sed", "-i", "/^# Debian packaging/,$d", destination + "/.gitignore")
                        .run(unpacked, Duration.ofMinutes(1));
            });
            return sourcePackage.version();
        });
    }

    /**
     * Checks that this host can build and boot a kernel.
     *
     * @throws SetupException with all that the user must install
     */
    public void checkHost() {
        requireNoneMissing(withLock(this::missingForBuilds));
    }

    /** The programs that the user must install before this host can build and boot a kernel. */
    private List<String> missingForBuilds() {
        List<String> missing = missingPrograms(/* needsCrossCompiler= */ true);
        missing.addAll(HostPackages.missing(List.of("patch")));
        missing.addAll(HostPackages.missing(HostPackages.KBUILD));
        return missing;
    }

    /**
     * The programs that the user must install before a guest can run. With apt, pagetwin fetches QEMU, bubblewrap and
     * the cross compiler itself. It never fetches the host's own C compiler.
     */
    private List<String> missingPrograms(boolean needsCrossCompiler) {
        List<String> missing = new ArrayList<>();
        if (!Apt.available()) {
            // A sandbox that is already set either works or was turned off, so bubblewrap is not missing then.
            if (sandbox == null && !Files.exists(cache.bubblewrapDirectory())) {
                missing.addAll(HostPackages.missing(List.of(Bubblewrap.PROGRAM)));
            }
            if (!Files.exists(cache.qemuDirectory()) && !Qemu.isInstalled(cache.scratch())) {
                missing.add(Qemu.PROGRAM);
            }
            if (needsCrossCompiler
                    && !Files.exists(cache.compilerDirectory())
                    && Compiler.onPath().isEmpty()) {
                missing.add(Compiler.PROGRAM);
            }
        }
        // The host's C compiler is needed only if the cache has no binary of the plugin.
        if (GuestProgram.plugin(cache).anyBuild().isEmpty()) {
            missing.addAll(HostPackages.missing(List.of("cc")));
        }
        return missing;
    }

    private static void requireNoneMissing(List<String> missing) {
        if (!missing.isEmpty()) {
            throw new SetupException(HostPackages.advice(missing));
        }
    }

    /** Describes the guest that boots an image, and builds its initramfs. */
    private VmConfig guestFor(KernelImage image, int megabytes) {
        VmHost qemu = workingQemu();
        GuestProgram.Binary init = executor();
        Path initramfs = new GuestFiles(cache).initramfs(init.file(), image.modules());
        ToolVersions versions = qemu.versions().withExecutorCompiler(init.compiler());
        return new VmConfig(
                qemu.withVersions(versions), image.image(), initramfs, megabytes + extraMegabytesFor(image.image()));
    }

    /** Returns the executor, from the cache if possible. Otherwise compiles it with the cross compiler. */
    private GuestProgram.Binary executor() {
        GuestProgram.Binary binary = executor;
        if (binary == null) {
            // get() looks for a cached binary that the first compiler of this list has built. With an empty list it
            // would take a binary from any compiler. So if PATH is ignored, the compiler is fetched first.
            List<Path> installed = usesPath ? Compiler.installed(cache) : List.of(crossGcc());
            binary = GuestProgram.executor(cache).get(installed, this::crossGcc);
            executor = binary;
        }
        return binary;
    }

    private Path crossGcc() {
        return Path.of(compiler().prefix() + "gcc");
    }

    /** Returns the QEMU plugin, from the cache if possible. Otherwise compiles it with the host's {@code cc}. */
    private GuestProgram.Binary plugin() {
        // The lambda provides the compiler, and runs only if the plugin has to be compiled.
        return GuestProgram.plugin(cache).get(onPath(List.of("cc")), () -> {
            requireNoneMissing(HostPackages.missing(List.of("cc")));
            return onPath(List.of("cc")).get(0);
        });
    }

    /**
     * Returns the extra megabytes that an image needs for its page size. With 16K pages a PMD-sized huge page has 32
     * MB, and a test program may hold twenty huge pages.
     */
    private static int extraMegabytesFor(Path image) {
        try (InputStream in = Files.newInputStream(image)) {
            byte[] header = in.readNBytes(IMAGE_FLAGS + 1);
            boolean has16kPages =
                    header.length > IMAGE_FLAGS && (header[IMAGE_FLAGS] & PAGE_SIZE_MASK) == PAGE_SIZE_16K;
            return has16kPages ? EXTRA_MEGABYTES_FOR_16K_PAGES : 0;
        } catch (IOException e) {
            throw Directories.failed(image, e);
        }
    }

    /** Does work while no other run can change the cache. */
    private <T> T withLock(Supplier<T> work) {
        try {
            return new SetupLock(cache, progress, stop).run(work);
        } finally {
            apts.clear();
        }
    }

    private void reportTotal() {
        long bytes = fetched.stream().mapToLong(Apt.Fetched::bytes).sum();
        String downloads = fetched.isEmpty()
                ? "nothing fetched, everything is cached"
                : "fetched "
                        + fetched.stream().mapToInt(Apt.Fetched::packages).sum() + " packages, "
                        + Directories.megabytes(bytes);
        log.accept(downloads + "; " + cache.root() + " has " + Directories.megabytes(Directories.size(cache.root())));
    }

    /** Returns the apt for the packages of a suite and architecture. Throws if the host has no apt. */
    private Apt apt(Suite suite, String architecture) {
        Apt.check();
        return apts.computeIfAbsent(
                suite.word() + "-" + architecture,
                name -> new Apt(
                        cache.aptDirectory().resolve(aptSession).resolve(name), suite, architecture, mirror, progress));
    }

    /** Returns the apt for programs that run on this host, such as QEMU. */
    private Apt hostApt() {
        Apt.check();
        return apt(Suite.TRIXIE, Apt.host(cache.scratch()));
    }

    static List<Path> onPath(List<String> names) {
        List<Path> programs = new ArrayList<>();
        for (String name : names) {
            Path program = Subprocess.onPath(name);
            if (program != null) {
                programs.add(program);
            }
        }
        return programs;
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
        if (usesPath && !Apt.available()) {
            String program = Directories.name(cached);
            throw new SetupException(
                    candidates.isEmpty()
                            ? HostPackages.advice(List.of(program))
                            : "found no working " + program + ", and no apt to fetch another");
        }
        reportFetched(name, fetch.get());
        return trial.apply(cached);
    }

    /** After Ctrl-C or on a full disk every trial fails, which says nothing about the program. */
    private boolean isInterruptedOrDiskFull() {
        return stop.shouldStop() || DiskSpace.shortage(cache.root()).isPresent();
    }

    /** Returns a sandbox that has passed its trial, or {@link Sandbox#NONE} if the sandbox is turned off. */
    private Sandbox sandbox() {
        if (sandbox != null) {
            return sandbox;
        }
        Path directory = cache.bubblewrapDirectory();
        try {
            sandbox = findOrFetch(
                    "sandbox",
                    directory.resolve(Bubblewrap.PROGRAM),
                    onPath(List.of(Bubblewrap.PROGRAM)),
                    program -> Bubblewrap.trial(program, cache.scratch()),
                    () -> Bubblewrap.fetch(hostApt(), directory));
            return sandbox;
        } catch (SetupException e) {
            if (!isInterruptedOrDiskFull()) {
                // Delete the fetched bubblewrap, since it would hide a working one that the user installs.
                Bubblewrap.discard(directory);
            }
            // RESTRICTION is the path of Ubuntu's sysctl that restricts user namespaces, a common cause.
            throw new SetupException(
                    "no sandbox can be made: " + e.getMessage() + "; " + Bubblewrap.advice(Bubblewrap.RESTRICTION), e);
        }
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

    /** Returns a QEMU that has passed its trial, together with its sandbox. */
    private VmHost workingQemu() {
        if (qemuHost == null) {
            // Get the sandbox and the plugin first. If one of them failed during QEMU's trial, QEMU would get the
            // blame, and another QEMU would be fetched in vain.
            sandbox();
            GuestProgram.Binary plugin = plugin();
            qemuHost = findOrFetch(
                    "QEMU",
                    cache.qemuDirectory().resolve(Qemu.PROGRAM),
                    onPath(List.of(Qemu.PROGRAM)),
                    program -> tryQemu(program, plugin),
                    () -> Qemu.fetch(hostApt(), cache.qemuDirectory()));
        }
        return qemuHost;
    }

    /** The trial of a QEMU program: checks that it runs the plugin in the sandbox, and throws if it does not. */
    private VmHost tryQemu(Path program, GuestProgram.Binary plugin) {
        String version = Qemu.version(program, cache.scratch());
        VmHost candidate = new VmHost(
                sandboxFor(program, cache.qemuDirectory()), program, QemuVersion.parse(version), plugin.file());
        Directories.withTemporary(cache.scratch(), work -> Qemu.trial(candidate, work));
        // The executor's compiler is not known yet. guestFor() fills it in.
        return candidate.withVersions(
                new ToolVersions(version, ToolVersions.UNKNOWN.executorCompiler(), plugin.compiler()));
    }

    /** Returns a cross gcc that has passed its trial, together with clang and lld if {@link #llvm} is set. */
    private Toolchain compiler() {
        if (toolchain == null) {
            // As for QEMU, get the sandbox first, so that its failure is not blamed on the compiler.
            sandbox();
            Path directory = cache.compilerDirectory();
            Toolchain gnu = findOrFetch(
                    "compiler",
                    Compiler.in(directory),
                    Compiler.onPath(),
                    gcc -> Compiler.trial(gcc, sandboxFor(gcc, directory), cache.scratch()),
                    () -> Compiler.fetch(hostApt(), directory));
            toolchain = llvm == null ? gnu : llvm.addTo(gnu, cache.scratch());
        }
        return toolchain;
    }

    /** Returns a stock kernel from the cache, or fetches it. */
    private KernelImage kernel(KernelVersion wanted) {
        // For example "6.12", "6.12-16k" or "newest".
        String requestedName = wanted.version() + wanted.pages();
        for (KernelImage image : cache.kernels()) {
            Path directory = cache.directoryOf(image.name());
            // A kernel that was fetched as "newest" has a marker file of that name in its directory.
            if (image.name().equals(requestedName) || Files.exists(directory.resolve(requestedName))) {
                if (Checksums.intact(directory)) {
                    return image;
                }
                log.accept("kernel " + image.name() + ": the cached copy is damaged or outdated");
            }
        }
        return fetchKernel(wanted, requestedName);
    }

    /** Downloads the newest Debian kernel of the wanted version into the cache. */
    private KernelImage fetchKernel(KernelVersion wanted, String requestedName) {
        KernelVersion.Offer offer = wanted.offer(suite -> apt(suite, "arm64").named(wanted.images()), log);
        Apt apt = apt(offer.suite(), "arm64");
        Apt.PackageVersion imagePackage = offer.offered();
        String name = wanted.name(imagePackage.version());
        // The image, the modules and the config may be in separate packages.
        List<Apt.PackageVersion> parts = apt.withKernelDependencies(imagePackage.name(), wanted.parts());
        reportFetched("kernel " + name, apt.installExactly(parts, cache.directoryOf(name), (unpacked, destination) -> {
            String release = imagePackage.name().substring("linux-image-".length());
            // Keep only the image, the config and the needed modules.
            KernelPackages.keep(cache, unpacked, release, destination);
            Checksums.record(destination);
            // This marker file lets a later run find the kernel that "newest" stood for, even offline.
            Files.createFile(destination.resolve(requestedName));
        }));
        return cache.kernel(name);
    }

    private void reportFetched(String label, Apt.Fetched download) {
        fetched.add(download);
        log.accept(label + ": " + download.line());
    }
}
