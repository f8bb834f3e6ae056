package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.ToolVersions;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Provides tools, stock kernels and guest configurations on first use. Fills the cache under the setup lock. */
public final class Setup {
    /** For each NUMA node. This much is enough for a stock kernel. */
    public static final int DEFAULT_MEGABYTES = 192;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final KernelCache cache;
    private final Consumer<String> log;
    private final Consumer<String> progress;
    private final Stop stop;
    private final DebianDownloads downloads;
    private final QemuAndCompilers tools;
    private final MissingPrograms missingPrograms;
    private final StockPackages stockPackages;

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

    public Setup withoutSandbox() {
        tools.turnSandboxOff();
        return this;
    }

    /** Builds kernels with clang and lld, or with gcc if {@code llvm} is null. */
    public Setup buildingWith(@Nullable Llvm llvm) {
        tools.buildWith(llvm);
        return this;
    }

    public Setup ignoringPath() {
        tools.ignorePath();
        return this;
    }

    /**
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
            // Puts the executor and the initramfs into the cache.
            guestFor(image, DEFAULT_MEGABYTES);
            log.accept("kernel " + image.name() + ": " + image.release() + " is ready");
        }
        log.accept("QEMU: version " + Qemu.version(program, cache.scratch()) + ", " + program);
        log.accept("compiler: " + tools.toolchain().prefix() + "gcc");
        log.accept("sandbox: " + (tools.sandbox().confines() ? tools.sandbox().bubblewrap() : "none"));
    }

    /** The error also lists what kernel builds lack, so that the user can install everything in one go. */
    private void requireProgramsForGuests() {
        List<String> missingForGuests = missingPrograms.forGuests(/* needsCrossCompiler= */ true);
        if (!missingForGuests.isEmpty()) {
            List<String> missingForGuestsOrBuilds = missingPrograms.forKernelBuilds();
            MissingPrograms.requireNone(missingForGuestsOrBuilds);
        }
    }

    public record Prepared(KernelImage image, VmConfig vm) {}

    /**
     * @param kernel one stock version, or the paths of a build tree, an image or Debian packages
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
     * {@code megabytes} is for each NUMA node, and grows for 16K pages. The module directory need not exist.
     *
     * @throws SetupException if QEMU, the plugin or the executor cannot be had
     */
    public VmConfig configureGuest(KernelImage image, int megabytes) {
        return withLock(() -> guestFor(image, megabytes));
    }

    /**
     * For a guest from another machine of a cluster. {@code image} and {@code initramfs} are local copies.
     *
     * @throws SetupException if QEMU or the plugin cannot be had
     */
    public VmConfig adaptToThisMachine(VmConfig vm, Path image, Path initramfs) {
        if (!vm.host().sandbox().confines()) {
            withoutSandbox();
        }
        return withLock(() -> vm.onHost(tools.workingQemu(), image, initramfs));
    }

    /** @throws SetupException if no cross compiler or no sandbox works */
    public Toolchain toolchain() {
        return withLock(tools::toolchain);
    }

    /**
     * If the host has mke2fs, the archive holds {@link Protocol#COMMAND_DISK}. The caller adds the executable.
     *
     * @throws SetupException if mke2fs fails
     */
    public Cpio newArchiveWithWorkDisk() {
        return withLock(new GuestFiles(cache)::archiveWithWorkDisk);
    }

    /**
     * An arm64 sysroot for mm's selftests. It does not exist if the cache lacks it and the host has no apt.
     *
     * @throws SetupException if the download fails
     */
    public Path libc() {
        return withLock(stockPackages::libc);
    }

    /**
     * Unpacks a stock kernel's sources (GPL-2.0) into the new directory {@code tree}, and returns their version.
     *
     * @param directories the parts of the tree to keep; empty for all
     * @throws SetupException if the version cannot be found, fetched or unpacked
     */
    public String sources(String version, Path tree, List<String> directories) {
        return withLock(() -> stockPackages.sources(version, tree, directories));
    }

    /** @throws SetupException with all that the user must install */
    public void checkHost() {
        MissingPrograms.requireNone(withLock(missingPrograms::forKernelBuilds));
    }

    private VmConfig guestFor(KernelImage image, int megabytes) {
        VmHost qemu = tools.workingQemu();
        GuestProgram.Binary executor = tools.executor();
        Path initramfs = new GuestFiles(cache).initramfs(executor.file(), image.modules());
        ToolVersions versions = qemu.versions().withExecutorCompiler(executor.compiler());
        int nodeMegabytes = megabytes + ImageFile.extraMegabytesForPageSize(image.image());
        return new VmConfig(qemu.withVersions(versions), image.image(), initramfs, nodeMegabytes);
    }

    private void runWithLock(Runnable work) {
        withLock(() -> {
            work.run();
            return Boolean.TRUE; // ignored
        });
    }

    /**
     * Holds the setup lock, a file lock that lets one run at a time fill the cache. The holder also deletes stale
     * temporary files.
     *
     * @throws SetupException if the work fails or the wait is stopped. If the disk is full, the message says so in
     *     place of the original error
     */
    private <T> T withLock(Supplier<T> work) {
        try (FileChannel channel = openLockFile()) {
            acquire(channel);
            deleteTemporaryFiles();
            try {
                return work.get();
            } catch (SetupException e) {
                throw blameDiskIfFull(e);
            } finally {
                // apt's working directories are temporary files, so the objects that use them must go too.
                downloads.forgetApts();
                deleteTemporaryFiles();
            }
        } catch (IOException e) {
            throw blameDiskIfFull(Directories.cannotWrite(cache.root(), e));
        }
    }

    private FileChannel openLockFile() throws IOException {
        return FileChannel.open(
                Files.createDirectories(cache.root()).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
    }

    private void acquire(FileChannel channel) throws IOException {
        while (!tryLock(channel)) {
            if (stop.shouldStop()) {
                throw new SetupException("interrupted");
            }
            progress.accept("waiting for another run to finish its setup");
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException heldByAnotherThread) {
            return false;
        }
    }

    private SetupException blameDiskIfFull(SetupException failure) {
        Optional<String> shortage = DiskSpace.shortage(cache.root());
        return shortage.isPresent() ? new SetupException(shortage.get(), failure) : failure;
    }

    private void deleteTemporaryFiles() {
        for (Path directory : cache.temporaryDirectories()) {
            try {
                Directories.delete(directory);
            } catch (IOException stillInUse) {
                // The apt or tar of a killed run may still be writing there. Each run uses new names, so the leftovers
                // can wait for a later run.
            }
        }
    }
}
