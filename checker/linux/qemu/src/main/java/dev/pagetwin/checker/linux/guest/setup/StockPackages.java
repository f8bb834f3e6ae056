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

/** Fetches stock kernels, their sources and a C library. The caller must hold the setup lock. */
record StockPackages(KernelCache cache, DebianDownloads downloads, Consumer<String> log, Consumer<String> progress) {
    private static final List<String> LIBC_PACKAGES =
            List.of("libc6-dev", "libcap-dev", "libnuma-dev", "liburing-dev", "libstdc++6");

    KernelImage kernel(KernelVersion wanted) {
        String requestedName = wanted.version() + wanted.pageSizeSuffix();
        for (KernelImage image : cache.kernels()) {
            Path directory = cache.stockKernelDirectory(image.name());
            // A kernel that was fetched as "newest" is cached under its version, with a marker file of that name.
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

    /** The directory does not exist if the cache lacks the sysroot and the host has no apt. */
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

    /** Returns the version of the Debian package. Empty {@code directories} unpack the whole tree. */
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
            // Debian's rules in .gitignore make git ignore the whole tree. A partial tree has no such file, and sed
            // fails, which does no harm.
            new Subprocess("sed", "-i", "/^# Debian packaging/,$d", destination + "/.gitignore")
                    .run(unpacked, Duration.ofMinutes(1));
        });
        return sourcePackage.version();
    }
}
