package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.host.Checksums;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds a kernel's image, modules and config in its Debian packages. An older kernel is one package. A newer one has a
 * package for each part, which is also looked for beside the one that the user names.
 */
final class KernelPackages {
    /** Matches the start of a package's file name: {@code linux-binary-} in {@code linux-binary-7.2...deb}. */
    private static final String PREFIX_BEFORE_RELEASE = "^linux-[a-z-]+?-(?=\\d)";

    enum Part {
        IMAGE(name -> name.startsWith("vmlinuz"), List.of("linux-binary", "linux-binary-unsigned")),
        MODULES(name -> name.matches(".*\\.ko(\\.\\w+)?"), List.of("linux-modules")),
        CONFIG(name -> name.matches("config(-\\d.*)?"), List.of("linux-base"));

        private final Predicate<String> fileName;
        /** The packages that may have this part of a newer kernel, the usual one first. */
        private final List<String> packageNames;

        Part(Predicate<String> fileName, List<String> packageNames) {
            this.fileName = fileName;
            this.packageNames = packageNames;
        }

        Optional<Path> findIn(Path unpacked) {
            return Directories.filesBelow(unpacked).stream()
                    .filter(file -> fileName.test(Directories.name(file)))
                    .findFirst();
        }

        boolean isIn(Path unpacked) {
            return findIn(unpacked).isPresent();
        }
    }

    private final KernelCache cache;
    private final Path firstPackage;
    private final Map<Path, Path> directoryByPackage = new LinkedHashMap<>();

    KernelPackages(KernelCache cache, List<Path> packages) {
        this.cache = cache;
        this.firstPackage = packages.get(0);
        packages.forEach(archive -> directoryByPackage.put(archive, unpack(cache, archive)));
    }

    static boolean isPackage(Path file) {
        return Directories.name(file).endsWith(".deb") && !Files.isDirectory(file);
    }

    /** The directory is named by a hash, so a changed package does not replace files from which another run boots. */
    static Path unpack(KernelCache cache, Path archive) {
        Path unpacked = cache.ownKernelsDirectory().resolve(Digest.of(Directories.readBytes(archive)));
        if (!Checksums.intact(unpacked)) {
            Directories.replaceAtomically(unpacked, to -> {
                Apt.unpack(List.of(archive), to, cache.scratch());
                Checksums.record(to);
            });
        }
        return unpacked;
    }

    Path image() {
        Path unpacked = directoryWith(Part.IMAGE);
        if (unpacked == null) {
            throw missing(Part.IMAGE, "kernel image");
        }
        return Part.IMAGE.findIn(unpacked).orElseThrow();
    }

    /** Null if the kernel is a single package without modules. */
    @Nullable
    Path modules() {
        Path unpacked = directoryWith(Part.MODULES);
        if (unpacked == null && !isSinglePackage()) {
            throw missing(Part.MODULES, "modules");
        }
        return unpacked;
    }

    @Nullable
    Path config() {
        Path unpacked = directoryWith(Part.CONFIG);
        return unpacked == null ? null : Part.CONFIG.findIn(unpacked).orElseThrow();
    }

    private @Nullable Path directoryWith(Part part) {
        Path unpacked = findInUnpackedPackages(part);
        return unpacked != null ? unpacked : findInSiblings(part);
    }

    private @Nullable Path findInUnpackedPackages(Part part) {
        List<Path> packagesWithPart = directoryByPackage.entrySet().stream()
                .filter(entry -> part.isIn(entry.getValue()))
                .<Path>map(Map.Entry::getKey)
                .toList();
        if (packagesWithPart.size() > 1) {
            throw new SetupException(packagesWithPart.get(1) + ": has the same part of a kernel as "
                    + packagesWithPart.get(0) + "; give one image and its modules");
        }
        return packagesWithPart.isEmpty() ? null : directoryByPackage.get(packagesWithPart.get(0));
    }

    private @Nullable Path findInSiblings(Part part) {
        for (String packageName : part.packageNames) {
            Path sibling = sibling(packageName);
            if (Files.isRegularFile(sibling)) {
                Path unpacked = directoryByPackage.computeIfAbsent(sibling, _ -> unpack(cache, sibling));
                if (part.isIn(unpacked)) {
                    return unpacked;
                }
            }
        }
        return null;
    }

    private boolean isSinglePackage() {
        return directoryByPackage.values().stream()
                .anyMatch(unpacked -> Part.IMAGE.isIn(unpacked) && Part.CONFIG.isIn(unpacked));
    }

    private Path sibling(String packageName) {
        return firstPackage.resolveSibling(
                Directories.name(firstPackage).replaceFirst(PREFIX_BEFORE_RELEASE, packageName + "-"));
    }

    private SetupException missing(Part part, String description) {
        String usualPackage = part.packageNames.get(0);
        Path sibling = sibling(usualPackage);
        String advice = Files.exists(sibling)
                ? "give the " + usualPackage + " package as another --kernel"
                : "give " + sibling.getFileName() + " beside it or as another --kernel";
        return new SetupException(firstPackage + ": has no " + description + "; " + advice);
    }
}
