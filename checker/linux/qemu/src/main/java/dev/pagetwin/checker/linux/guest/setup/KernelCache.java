package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.CacheRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The cache directory for kernels, QEMU, a cross compiler and derived files. {@code pagetwin linux setup} can recreate
 * it. Nothing outside it is written.
 */
public record KernelCache(Path root) {
    /**
     * The cache in a directory, which need not exist yet. Symbolic links are resolved.
     *
     * @throws SetupException if that fails
     */
    public static KernelCache at(Path root) {
        try {
            // The sandbox mounts directories under the given paths. It finds its working directory only if these paths
            // contain no symbolic links.
            return new KernelCache(root.toFile().getCanonicalFile().toPath());
        } catch (IOException e) {
            throw Directories.cannotWrite(root, e);
        }
    }

    /**
     * Returns the cache at its default location.
     *
     * @throws SetupException if the environment names no home directory
     */
    public static KernelCache standard() {
        return at(CacheRoot.standard());
    }

    /** The stock kernels (Debian's prebuilt kernels) that are set up, the oldest first. */
    public List<KernelImage> kernels() {
        return Directories.subdirectories(root.resolve("kernels")).stream()
                .filter(directory -> Files.isRegularFile(directory.resolve("release")))
                .map(directory -> kernel(Directories.name(directory)))
                .sorted(Comparator.comparing(KernelImage::name, KernelCache::byVersion))
                .toList();
    }

    /** The formatted size of a stock kernel and its modules. */
    public String size(KernelImage stock) {
        return Directories.megabytes(Directories.totalBytes(directoryOf(stock.name())));
    }

    /**
     * Returns a stock kernel that is set up.
     *
     * @throws SetupException if the cache does not have it
     */
    public KernelImage kernel(String name) {
        Path directory = directoryOf(name);
        String release = Directories.readLatin1(directory.resolve("release")).strip();
        return new KernelImage(name, release, directory.resolve("Image"), directory.resolve("lib/modules/" + release));
    }

    /** The xz executable for decompressing modules: the one fetched with QEMU, else the host's. */
    Path xz() {
        Path own = root.resolve("qemu/xz");
        Path host = Subprocess.findOnPath("xz");
        if (Files.isExecutable(own)) {
            return own;
        }
        if (host == null) {
            throw new SetupException("found no xz on PATH; install the package xz-utils or xz");
        }
        return host;
    }

    /** The directory for failures that may be security bugs. It may not exist yet. */
    public Path privateDirectory() {
        return root.resolve("private");
    }

    /** The temporary directory of the process that holds the {@link SetupLock}. It may not exist yet. */
    Path scratch() {
        return root.resolve("setup");
    }

    /** The parent of apt's private directories. Like {@link #scratch}, it belongs to the holder of the lock. */
    Path aptDirectory() {
        return root.resolve("apt");
    }

    /** The directory of the compiled plugins and executors, and of the initramfs files. */
    Path guestDirectory() {
        return root.resolve("guest");
    }

    /** The directory of the unpacked packages and modules of the user's own kernels. */
    Path ownKernelsDirectory() {
        return root.resolve("own");
    }

    /** The directories that are garbage whenever nobody holds the {@link SetupLock}. */
    List<Path> temporaryDirectories() {
        List<Path> temporary = new ArrayList<>(List.of(scratch(), aptDirectory()));
        for (Path parent : List.of(root, root.resolve("kernels"), guestDirectory(), ownKernelsDirectory())) {
            temporary.addAll(Directories.unfinishedDirectories(parent));
        }
        return temporary;
    }

    Path compilerDirectory() {
        return root.resolve("cross");
    }

    Path bubblewrapDirectory() {
        return root.resolve("bubblewrap");
    }

    Path qemuDirectory() {
        return root.resolve("qemu");
    }

    Path directoryOf(String kernel) {
        return root.resolve("kernels").resolve(kernel);
    }

    /** Compares kernel names: 6.1 comes before 6.12, 6.12-16k and 7.2. */
    static int byVersion(String a, String b) {
        String[] left = a.split("[.-]");
        String[] right = b.split("[.-]");
        for (int i = 0; i < Math.min(left.length, right.length); i++) {
            boolean numbers = left[i].matches("\\d{1,9}") && right[i].matches("\\d{1,9}");
            int order = numbers
                    ? Integer.compare(Integer.parseInt(left[i]), Integer.parseInt(right[i]))
                    : left[i].compareTo(right[i]);
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(left.length, right.length);
    }
}
