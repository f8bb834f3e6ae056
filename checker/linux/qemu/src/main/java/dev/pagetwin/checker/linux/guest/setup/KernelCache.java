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
 * Knows the layout of pagetwin's cache directory, which holds kernels, QEMU, a cross compiler and files built from
 * them. The command {@code pagetwin linux setup} can fetch these again, and writes nothing outside the cache.
 * {@link Setup} holds the {@link SetupLock} while it fills the cache. That lock does not cover builds or saved tests.
 */
public record KernelCache(Path root) {
    /**
     * Returns the cache in a directory, which need not exist yet. Symbolic links in the path are resolved.
     *
     * @throws SetupException if the path cannot be resolved
     */
    public static KernelCache at(Path root) {
        try {
            // Compilers run in a sandbox, which mounts directories of the cache under their own paths. If such a path
            // contained a symbolic link, the sandbox would not find its working directory.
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

    /** The stock kernels (Debian's prebuilt kernels) in the cache, the oldest version first. */
    public List<KernelImage> kernels() {
        return Directories.subdirectories(root.resolve("kernels")).stream()
                .filter(directory -> Files.isRegularFile(directory.resolve("release")))
                .map(directory -> kernel(Directories.name(directory)))
                .sorted(Comparator.comparing(KernelImage::name, KernelCache::byVersion))
                .toList();
    }

    /** The formatted size of a stock kernel and its modules. */
    public String formattedSize(KernelImage stock) {
        return Directories.megabytes(Directories.totalBytes(stockKernelDirectory(stock.name())));
    }

    /**
     * Returns the stock kernel with this name, such as {@code 6.12}.
     *
     * @throws SetupException if the cache does not have it
     */
    public KernelImage kernel(String name) {
        Path directory = stockKernelDirectory(name);
        String release = Directories.readLatin1(directory.resolve("release")).strip();
        return new KernelImage(name, release, directory.resolve("Image"), directory.resolve("lib/modules/" + release));
    }

    /** The xz executable for decompressing modules: the one fetched with QEMU, else the host's. */
    Path xz() {
        Path fetched = root.resolve("qemu/xz");
        Path host = Subprocess.findOnPath("xz");
        if (Files.isExecutable(fetched)) {
            return fetched;
        }
        if (host == null) {
            throw new SetupException("found no xz on PATH; install the package xz-utils or xz");
        }
        return host;
    }

    /** The directory for saved test failures that may be security bugs, and so stay private. It may not exist yet. */
    public Path privateDirectory() {
        return root.resolve("private");
    }

    /** The temporary directory of the process that holds the {@link SetupLock}. It may not exist yet. */
    Path scratch() {
        return root.resolve("setup");
    }

    /** The directory below which apt keeps its state. Only the process that holds the lock may use it. */
    Path aptDirectory() {
        return root.resolve("apt");
    }

    /** The directory of the initramfs files, and of pagetwin's compiled C programs for QEMU and the guest. */
    Path guestDirectory() {
        return root.resolve("guest");
    }

    /** The directory of the unpacked packages and modules of the user's own kernels. */
    Path ownKernelsDirectory() {
        return root.resolve("own");
    }

    /**
     * The directories that may be deleted whenever nobody holds the {@link SetupLock}. They include the half-written
     * directories that a killed process has left behind.
     */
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

    Path stockKernelDirectory(String kernel) {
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
