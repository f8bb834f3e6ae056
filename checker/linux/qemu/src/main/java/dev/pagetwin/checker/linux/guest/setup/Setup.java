package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.ToolVersions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Provides all that the commands need to build a kernel and to boot it in QEMU: tools, Debian's ("stock") kernels and
 * their sources, and the configuration of a guest. Tools and kernels are obtained on first use. Those that are
 * downloaded are kept in the {@link KernelCache}.
 *
 * <p>A guest also needs two C programs of pagetwin, which are compiled here. The <em>executor</em> is the guest's init
 * process, and makes the system calls of a test. The <em>plugin</em> runs inside QEMU, and watches the kernel.
 *
 * <p>The methods that fill the cache take the {@link SetupLock}, so that only one run at a time fills it,
 * and then ask {@link QemuAndCompilers} or {@link StockPackages}.
 */
public final class Setup {
    /** The memory for each NUMA node of a guest. This much is enough for a stock kernel. */
    public static final int DEFAULT_MEGABYTES = 192;

    private final KernelCache cache;
    private final Consumer<String> log;
    private final Consumer<String> progress;
    private final Stop stop;
    private final DebianDownloads downloads;
    private final QemuAndCompilers tools;
    private final MissingPrograms missingPrograms;
    private final StockPackages stockPackages;

    /**
     * @param log receives one line per item fetched or built
     * @param progress receives progress messages
     * @param stop ends the wait for another run that is filling the cache
     */
    public Setup(KernelCache cache, Mirror mirror, Consumer<String> log, Consumer<String> progress, Stop stop) {
        this.stop = stop;
        this.cache = cache;
        this.log = log;
        this.progress = progress;
        this.downloads = new DebianDownloads(cache, mirror, log, progress);
        this.tools = new QemuAndCompilers(cache, downloads, log, stop);
        this.missingPrograms = new MissingPrograms(cache, tools);
        this.stockPackages = new StockPackages(cache, downloads, log, progress);
    }

    public KernelCache cache() {
        return cache;
    }

    /** Turns the sandbox off for builds and guests. */
    public Setup withoutSandbox() {
        tools.turnSandboxOff();
        return this;
    }

    /** Builds kernels with clang and lld, or with gcc if {@code llvm} is null. */
    public Setup buildingWith(@Nullable Llvm llvm) {
        tools.buildWith(llvm);
        return this;
    }

    /** Fetches QEMU, the cross compiler and bubblewrap even if PATH has them. */
    public Setup ignoringPath() {
        tools.ignorePath();
        return this;
    }

    /**
     * Fills the cache with the tools and with the given stock kernels, and logs what is ready.
     *
     * @param kernels versions such as {@code 6.12} or {@code newest}
     * @param qemu a QEMU executable to use instead of Debian's, or null
     * @throws SetupException if a tool or a kernel cannot be had
     */
    public void fillCache(List<String> kernels, @Nullable Path qemu) {
        List<KernelVersion> versions =
                kernels.stream().map(KernelVersion::of).distinct().toList();
        runWithLock(() -> fetchAndLog(versions, qemu));
        downloads.reportTotal();
    }

    private void fetchAndLog(List<KernelVersion> versions, @Nullable Path qemu) {
        if (qemu != null) {
            tools.adoptQemu(qemu);
        }
        requireProgramsForGuests();
        Path program = tools.workingQemu().qemu();
        for (KernelVersion version : versions) {
            KernelImage image = stockPackages.kernel(version);
            // The result is not needed. The call puts the executor and the initramfs into the cache.
            guestFor(image, DEFAULT_MEGABYTES);
            log.accept("kernel " + image.name() + ": " + image.release() + " is ready");
        }
        log.accept("QEMU: version " + Qemu.version(program, cache.scratch()) + ", " + program);
        log.accept("compiler: " + tools.toolchain().prefix() + "gcc");
        log.accept("sandbox: " + (tools.sandbox().confines() ? tools.sandbox().bubblewrap() : "none"));
    }

    /**
     * Throws if the host lacks a program that guests need. The error then also lists what kernel builds lack, so that
     * the user can install everything in one go.
     */
    private void requireProgramsForGuests() {
        List<String> missingForGuests = missingPrograms.forGuests(/* needsCrossCompiler= */ true);
        if (!missingForGuests.isEmpty()) {
            List<String> missingForGuestsOrBuilds = missingPrograms.forKernelBuilds();
            MissingPrograms.requireNone(missingForGuestsOrBuilds);
        }
    }

    /** A kernel that is ready to boot. */
    public record Prepared(KernelImage image, VmConfig vm) {}

    /**
     * Prepares a kernel for booting.
     *
     * @param kernel either a single version of a stock kernel, such as {@code 6.12}, or the paths of the user's own
     *     kernel: a build tree, an image, or Debian packages
     * @param modules a separate directory or package with the modules of the user's kernel, or null
     * @throws SetupException if the kernel or a tool cannot be had
     */
    public Prepared prepare(List<String> kernel, @Nullable Path modules) {
        return withLock(() -> {
            // The cross compiler is needed only to compile the executor, so any cached executor makes it unnecessary.
            boolean needsCrossCompiler =
                    GuestProgram.executor(cache).anyCachedBuild().isEmpty();
            MissingPrograms.requireNone(missingPrograms.forGuests(needsCrossCompiler));
            if (BuiltKernel.isGivenAsPaths(kernel)) {
                KernelImage own =
                        new BuiltKernel(cache).at(kernel.stream().map(Path::of).toList(), modules);
                return new Prepared(own, guestFor(own, DEFAULT_MEGABYTES));
            }
            KernelVersion version = KernelVersion.of(kernel.get(0));
            // Get QEMU before the kernel: its download includes xz, which is needed to unpack the kernel's modules.
            tools.workingQemu();
            KernelImage image = stockPackages.kernel(version);
            return new Prepared(image, guestFor(image, DEFAULT_MEGABYTES));
        });
    }

    /**
     * Returns the configuration of a guest that boots an image, with {@code megabytes} of memory in each NUMA node, or
     * more if the kernel has 16K pages. The image's module directory need not exist.
     *
     * @throws SetupException if QEMU, the plugin or the executor cannot be had
     */
    public VmConfig configureGuest(KernelImage image, int megabytes) {
        return withLock(() -> guestFor(image, megabytes));
    }

    /**
     * Adapts a guest that was configured on another machine of a cluster, so that the guest can run here. The result
     * uses this machine's QEMU and plugin. {@code image} and {@code initramfs} are local copies of the guest's files.
     *
     * @throws SetupException if QEMU or the plugin cannot be had
     */
    public VmConfig adaptToThisMachine(VmConfig vm, Path image, Path initramfs) {
        // If the user has turned the sandbox off on the other machine, turn it off here too.
        if (!vm.host().sandbox().confines()) {
            withoutSandbox();
        }
        return withLock(() -> vm.onHost(tools.workingQemu(), image, initramfs));
    }

    /**
     * Returns the tools that build a kernel.
     *
     * @throws SetupException if no cross compiler or no sandbox works
     */
    public Toolchain toolchain() {
        return withLock(tools::toolchain);
    }

    /**
     * Returns a new initramfs archive for running an ordinary executable in the guest. The caller adds the executable.
     * If the host has mke2fs, the archive holds {@link Protocol#COMMAND_DISK}, an ext4 image for the working directory.
     *
     * @throws SetupException if mke2fs fails
     */
    public Cpio newArchiveWithWorkDisk() {
        return withLock(new GuestFiles(cache)::archiveWithWorkDisk);
    }

    /**
     * Returns a sysroot with Debian's arm64 libc and the libraries of mm's selftests. If the cache lacks the sysroot
     * and the host has no apt, the returned directory does not exist.
     *
     * @throws SetupException if the download fails
     */
    public Path libc() {
        return withLock(stockPackages::libc);
    }

    /**
     * Unpacks the sources of a stock kernel into a new directory, and returns the version of their Debian package. The
     * sources are under GPL-2.0.
     *
     * @param tree the directory to create
     * @param directories the parts of the tree to keep. An empty list keeps the whole tree
     * @throws SetupException if the version cannot be found, fetched or unpacked
     */
    public String sources(String version, Path tree, List<String> directories) {
        return withLock(() -> stockPackages.sources(version, tree, directories));
    }

    /**
     * Checks that this host can build and boot a kernel.
     *
     * @throws SetupException with all that the user must install
     */
    public void checkHost() {
        MissingPrograms.requireNone(withLock(missingPrograms::forKernelBuilds));
    }

    /** Describes the guest that boots an image, and builds its initramfs. */
    private VmConfig guestFor(KernelImage image, int megabytes) {
        VmHost qemu = tools.workingQemu();
        GuestProgram.Binary executor = tools.executor();
        Path initramfs = new GuestFiles(cache).initramfs(executor.file(), image.modules());
        ToolVersions versions = qemu.versions().withExecutorCompiler(executor.compiler());
        int nodeMegabytes = megabytes + ImageFile.extraMegabytesForPageSize(image.image());
        return new VmConfig(qemu.withVersions(versions), image.image(), initramfs, nodeMegabytes);
    }

    /** Like {@link #withLock}, for work without a result. */
    private void runWithLock(Runnable work) {
        withLock(() -> {
            work.run();
            return Boolean.TRUE; // ignored
        });
    }

    /** Does work under the {@link SetupLock}. */
    private <T> T withLock(Supplier<T> work) {
        try {
            return new SetupLock(cache, progress, stop).run(work);
        } finally {
            // Releasing the lock has deleted apt's working directories, so the objects that use them must go too.
            downloads.forgetApts();
        }
    }
}
