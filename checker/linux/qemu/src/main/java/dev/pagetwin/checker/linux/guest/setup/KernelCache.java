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
 * The layout of the cache. {@code pagetwin linux setup} can fetch its tools and kernels again, and writes nothing
 * outside it. The setup lock does not cover builds or saved tests.
 */
public record KernelCache(Path root) {
    /**
     * The directory need not exist yet.
     *
     * @throws SetupException if the path cannot be resolved
     */
    public static KernelCache at(Path root) {
        try {
            // The sandbox mounts the cache's directories under their own paths. With a symbolic link in such a path, it
            // would not find its working directory.
            return new KernelCache(root.toFile().getCanonicalFile().toPath());
        } catch (IOException e) {
            throw Directories.cannotWrite(root, e);
        }
    }

    /** @throws SetupException if the environment names no home directory */
    public static KernelCache standard() {
        return at(CacheRoot.standard());
    }

    /** The stock kernels, the oldest version first. */
    public List<KernelImage> kernels() {
        return Directories.subdirectories(root.resolve("kernels")).stream()
                .filter(directory -> Files.isRegularFile(directory.resolve("release")))
                .map(directory -> kernel(Directories.name(directory)))
                .sorted(Comparator.comparing(KernelImage::name, KernelCache::byVersion))
                .toList();
    }

    public String formattedSize(KernelImage stock) {
        return Directories.megabytes(Directories.totalBytes(stockKernelDirectory(stock.name())));
    }

    /** @throws SetupException if the cache does not have it */
    public KernelImage kernel(String name) {
        Path directory = stockKernelDirectory(name);
        String release = Directories.readLatin1(directory.resolve("release")).strip();
        return new KernelImage(name, release, directory.resolve("Image"), directory.resolve("lib/modules/" + release));
    }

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

    /** For failures that may be security bugs, and so stay private. It may not exist yet. */
    public Path privateDirectory() {
        return root.resolve("private");
    }

    /** Only for the holder of the setup lock. It may not exist yet. */
    Path scratch() {
        return root.resolve("setup");
    }

    /** Only for the holder of the setup lock. */
    Path aptDirectory() {
        return root.resolve("apt");
    }

    Path guestDirectory() {
        return root.resolve("guest");
    }

    Path ownKernelsDirectory() {
        return root.resolve("own");
    }

    /** May be deleted whenever nobody holds the setup lock. Includes what killed processes have left. */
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
