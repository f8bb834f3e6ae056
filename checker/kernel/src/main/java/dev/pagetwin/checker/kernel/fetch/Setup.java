package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.stop.Stop;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Fetches and builds what a guest needs, unless it is cached. Every method may throw {@link SetupException}. */
public final class Setup {
    /** The memory of a NUMA node that suffices for a distribution's kernel. */
    public static final int DEFAULT_MEGABYTES = 192;

    private final Stop stop;
    private final KernelCache cache;
    private final Mirror mirror;
    private final Consumer<String> say;
    private final Consumer<String> doing;
    private final Map<Suite, Apt> apts = new EnumMap<>(Suite.class);
    private final List<FetchedPackages> fetched = new ArrayList<>();

    /**
     * @param say receives one line per item fetched or built
     * @param doing receives progress messages
     * @param stop ends the wait for another run that is filling the cache
     */
    public Setup(KernelCache cache, Mirror mirror, Consumer<String> say, Consumer<String> doing, Stop stop) {
        this.stop = stop;
        this.cache = cache;
        this.mirror = mirror;
        this.say = say;
        this.doing = doing;
    }

    /**
     * Fills the cache, or throws {@link SetupException}.
     *
     * @param kernels versions such as {@code 6.12} or {@code newest}
     * @param qemu a QEMU executable to use instead of Debian's, or null
     */
    public void run(List<String> kernels, @Nullable Path qemu) {
        List<KernelVersion> flavours =
                kernels.stream().map(KernelVersion::of).distinct().toList();
        locked(() -> {
            if (qemu != null) {
                Qemu.version(qemu.toAbsolutePath(), cache.scratch());
                Qemu.use(qemu.toAbsolutePath(), cache.qemuDirectory());
            }
            Path program = qemu();
            for (KernelVersion flavour : flavours) {
                KernelImage image = kernel(flavour);
                configure(program, image, DEFAULT_MEGABYTES);
                say.accept("kernel " + image.name() + ": " + image.release() + " is ready");
            }
            say.accept("QEMU: version " + Qemu.version(program, cache.scratch()) + ", " + program);
            return program;
        });
        total();
    }

    /** A kernel that is ready to boot. */
    public record Prepared(KernelImage image, VmConfig vm) {}

    /** Prepares a stock version, or a path as {@link BuiltKernel#at} takes it. */
    public Prepared prepare(String kernel, @Nullable Path modules) {
        return locked(() -> {
            if (BuiltKernel.names(kernel)) {
                KernelImage own =
                        new BuiltKernel(cache).at(Path.of(kernel), modules).image();
                return new Prepared(own, configure(qemu(), own, DEFAULT_MEGABYTES));
            }
            KernelVersion version = KernelVersion.of(kernel);
            // A fetched QEMU brings the xz that unpacks the modules.
            Path qemu = qemu();
            KernelImage stock = kernel(version);
            return new Prepared(stock, configure(qemu, stock, DEFAULT_MEGABYTES));
        });
    }

    /** The guest for an image, with this much memory in each NUMA node. Its module directory need not exist. */
    public VmConfig vm(KernelImage image, int megabytes) {
        return locked(() -> configure(qemu(), image, megabytes));
    }

    /** A guest of another machine, with local copies of its files, and this machine's QEMU and plugin. */
    public VmConfig adopt(VmConfig vm, Path image, Path initramfs) {
        return locked(() -> new VmConfig(
                qemu(),
                new GuestFiles(cache).plugin(),
                image,
                initramfs,
                vm.megabytes(),
                vm.cpus(),
                vm.parameters(),
                vm.marks()));
    }

    /** The value for kbuild's {@code CROSS_COMPILE}. */
    public String crossPrefix() {
        return locked(() -> compiler().prefix());
    }

    private VmConfig configure(Path qemu, KernelImage image, int megabytes) {
        GuestFiles files = new GuestFiles(cache);
        return new VmConfig(
                qemu,
                files.plugin(),
                image.image(),
                files.initramfs(files.executor(this::compiler), image.modules()),
                megabytes,
                1,
                "",
                new BitSet());
    }

    private <T> T locked(Supplier<T> work) {
        try {
            Path lock = Files.createDirectories(cache.root()).resolve("lock");
            try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                while (!tryLock(channel)) {
                    if (stop.requested()) {
                        throw new SetupException("interrupted");
                    }
                    doing.accept("waiting for another run to finish its setup");
                    LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
                }
                try {
                    return work.get();
                } finally {
                    apts.clear();
                    Directories.delete(cache.root().resolve("apt"));
                    Directories.delete(cache.scratch());
                }
            }
        } catch (IOException e) {
            throw Directories.failed(cache.root(), e);
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    private void total() {
        long bytes = fetched.stream().mapToLong(FetchedPackages::bytes).sum();
        String got = fetched.isEmpty()
                ? "nothing fetched, everything is cached"
                : "fetched "
                        + fetched.stream().mapToInt(FetchedPackages::packages).sum() + " packages, "
                        + Directories.megabytes(bytes);
        say.accept(got + "; " + cache.root() + " has " + Directories.megabytes(Directories.size(cache.root())));
    }

    private Apt apt(Suite suite, String architecture) {
        Apt.check(mirror);
        return new Apt(
                cache.root().resolve("apt").resolve(suite.word() + "-" + architecture),
                suite,
                architecture,
                mirror,
                doing);
    }

    private Apt hosts() {
        Apt.check(mirror);
        return apt(Suite.TRIXIE, Apt.host(cache.scratch()));
    }

    /** The cache has a QEMU only if the user chose one, or the one on PATH would not do. */
    private Path qemu() {
        Path cached = cache.qemuDirectory().resolve(Qemu.PROGRAM);
        if (!Files.isExecutable(cached)) {
            Path host = Subprocess.onPath(Qemu.PROGRAM);
            if (host != null && Qemu.usable(host, cache.scratch())) {
                return host;
            }
            told("QEMU", Qemu.fetch(hosts(), cache.qemuDirectory(), cache.scratch()));
        }
        return cached;
    }

    private Compiler compiler() {
        Compiler compiler = Compiler.find(cache.compilerDirectory(), cache.scratch());
        if (compiler == null) {
            told("compiler", Compiler.fetch(hosts(), cache.compilerDirectory(), cache.scratch()));
            compiler = Compiler.find(cache.compilerDirectory(), cache.scratch());
        }
        if (compiler == null) {
            throw new SetupException(cache.compilerDirectory() + ": the cached compiler cannot build a program");
        }
        return compiler;
    }

    private KernelImage kernel(KernelVersion flavour) {
        for (KernelImage image : cache.kernels()) {
            boolean marked = Files.exists(cache.directoryOf(image.name()).resolve("newest"));
            String name = flavour.version() + flavour.pages();
            if (image.name().equals(name) || flavour.newest() && flavour.pages().isEmpty() && marked) {

                return image;
            }
        }
        Kernels kernels =
                new Kernels(cache, suite -> apts.computeIfAbsent(suite, one -> apt(one, "arm64")), cache.scratch());
        Kernels.Found found = kernels.find(flavour);
        told("kernel " + found.name(), kernels.fetch(found));
        if (flavour.newest()) {
            marked(found.name());
        }
        return cache.kernel(found.name());
    }

    /** Records which version {@code newest} resolved to, for offline runs. */
    private void marked(String name) {
        try {
            Files.writeString(cache.directoryOf(name).resolve("newest"), "");
        } catch (IOException e) {
            throw Directories.failed(cache.directoryOf(name), e);
        }
    }

    private void told(String what, FetchedPackages one) {
        fetched.add(one);
        say.accept(what + ": " + one.line());
    }
}
