package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Checksums;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Fetches Debian's ("stock") kernels, their sources and a C library for the guest, on behalf of {@link Setup}. The
 * caller must hold the {@link SetupLock}.
 */
record StockPackages(KernelCache cache, DebianDownloads downloads, Consumer<String> log, Consumer<String> progress) {
    private static final List<String> LIBC_PACKAGES =
            List.of("libc6-dev", "libcap-dev", "libnuma-dev", "liburing-dev", "libstdc++6");

    /** Returns a stock kernel from the cache, or fetches it. */
    KernelImage kernel(KernelVersion wanted) {
        // For example "6.12", "6.12-16k" or "newest".
        String requestedName = wanted.version() + wanted.pageSizeSuffix();
        for (KernelImage image : cache.kernels()) {
            Path directory = cache.stockKernelDirectory(image.name());
            // A kernel that was fetched as "newest" is cached under its version number. An empty marker file called
            // "newest" in its directory identifies it.
            boolean isRequested = image.name().equals(requestedName) || Files.exists(directory.resolve(requestedName));
            if (isRequested) {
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
        KernelVersion.Offer offer = wanted.findNewestOffer(
                suite -> downloads.guestApt(suite).kernelPackagesMatching(wanted.imagePackageNames()), log);
        Apt apt = downloads.guestApt(offer.suite());
        Apt.PackageVersion imagePackage = offer.offered();
        String name = wanted.name(imagePackage.version());
        // The image, the modules and the config may be in separate packages.
        List<Apt.PackageVersion> parts = apt.withKernelDependencies(imagePackage.name(), wanted.partPackageNames());
        Apt.FilePicker picker = (unpacked, destination) -> {
            String release = imagePackage.name().substring("linux-image-".length());
            keepBootFiles(unpacked, release, destination);
            Checksums.record(destination);
            // This marker file lets a later run find the kernel that "newest" stood for, even offline.
            Files.createFile(destination.resolve(requestedName));
        };
        downloads.report("kernel " + name, apt.fetchExactly(parts, cache.stockKernelDirectory(name), picker));
        return cache.kernel(name);
    }

    /**
     * Copies the files that are needed to boot one of Debian's kernels into the directory {@code to}: the image, the
     * config and a few modules.
     *
     * @param root the directory into which all packages of the kernel were unpacked
     */
    private void keepBootFiles(Path root, String release, Path to) throws IOException {
        Path image = KernelPackages.Part.IMAGE
                .findIn(root)
                .orElseThrow(() -> new SetupException(release + ": its packages have no image"));
        Files.write(to.resolve("Image"), ImageFile.read(image));
        Path modules = Stream.of("usr/lib/modules/", "lib/modules/")
                .map(place -> root.resolve(place + release))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow(() -> new SetupException(release + ": its packages have no modules"));
        new Modules(modules, release, cache.xz(), cache.scratch())
                .copyNeededTo(Files.createDirectories(to.resolve("lib/modules/" + release)));
        Optional<Path> config = KernelPackages.Part.CONFIG.findIn(root);
        if (config.isPresent()) {
            Files.copy(config.get(), to.resolve("config"));
        }
        Files.writeString(to.resolve("release"), release + "\n");
    }

    /**
     * Returns a sysroot with Debian's arm64 libc and the libraries of mm's selftests, and fetches it if necessary. If
     * that is impossible because the host has no apt, the returned directory does not exist.
     */
    Path libc() {
        Path directory = cache.root().resolve("libc");
        if (!Files.exists(directory) && Apt.isAvailable()) {
            Apt apt = downloads.guestApt(Suite.TRIXIE);
            downloads.report("libc", apt.fetchWithDependencies(LIBC_PACKAGES, directory, StockPackages::keepSysroot));
        }
        return directory;
    }

    private static void keepSysroot(Path unpacked, Path destination) throws IOException {
        Files.move(unpacked.resolve("usr"), destination.resolve("usr"));
        Files.createSymbolicLink(destination.resolve("lib"), Path.of("usr/lib"));
    }

    /**
     * Unpacks the sources of a stock kernel, and returns the version of their Debian package.
     *
     * @param tree the directory to create
     * @param directories the parts of the tree to unpack. An empty list unpacks the whole tree
     */
    String sources(String version, Path tree, List<String> directories) {
        KernelVersion wanted = KernelVersion.of(version);
        Pattern sourcePackageNames = Pattern.compile("linux-source-\\d.*");
        KernelVersion.Offer offer = wanted.findNewestOffer(
                suite -> downloads.guestApt(suite).kernelPackagesMatching(sourcePackageNames), log);
        Apt.PackageVersion sourcePackage = offer.offered();
        String name = sourcePackage.name();
        downloads.guestApt(offer.suite()).fetchExactly(List.of(sourcePackage), tree, (unpacked, destination) -> {
            progress.accept("unpacking " + name);
            String archive = unpacked + "/usr/src/" + name + ".tar.xz";
            List<String> tar =
                    new ArrayList<>(List.of("tar", "--strip-components=1", "-I" + cache.xz(), "-xf", archive));
            directories.forEach(directory -> tar.add(name + "/" + directory));
            new Subprocess(tar)
                    .inDirectory(destination)
                    .run(unpacked, Duration.ofMinutes(15))
                    .outputOrThrow(name + ": cannot be unpacked, ");
            // Debian appends rules to .gitignore that make git ignore the whole tree, so delete those rules. If only
            // some directories were unpacked, there is no .gitignore and sed fails, which does no harm.
            new Subprocess("sed", "-i", "/^# Debian packaging/,$d", destination + "/.gitignore")
                    .run(unpacked, Duration.ofMinutes(1));
        });
        return sourcePackage.version();
    }
}
