package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.host.Checksums;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the three parts of a kernel in its Debian packages: the image, the modules and the config.
 *
 * <p>An older kernel is one package. A newer one has a package for each part, but the user need not name them all.
 * Given {@code linux-binary-X.deb}, this class also looks for its <em>siblings</em> in the same directory, such as
 * {@code linux-modules-X.deb}.
 */
final class KernelPackages {
    /** Matches a package's file name up to the release: {@code linux-binary-} in {@code linux-binary-7.2...deb}. */
    private static final String KIND_PREFIX = "^linux-[a-z-]+?-(?=\\d)";

    /** A part of a kernel. */
    enum Part {
        IMAGE(name -> name.startsWith("vmlinuz"), List.of("binary", "binary-unsigned")),
        MODULES(name -> name.matches(".*\\.ko(\\.\\w+)?"), List.of("modules")),
        CONFIG(name -> name.matches("config(-\\d.*)?"), List.of("base"));

        private final Predicate<String> fileName;
        /** The packages that have this part of a newer kernel. The kind "base" means {@code linux-base-X.deb}. */
        private final List<String> packageKinds;

        Part(Predicate<String> fileName, List<String> packageKinds) {
            this.fileName = fileName;
            this.packageKinds = packageKinds;
        }

        /** Finds a file of this part in a directory into which packages were unpacked. */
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
    /** The first package that the user has named. The names of the siblings are derived from its name. */
    private final Path firstPackage;
    /** For each .deb file, the directory into which it was unpacked. */
    private final Map<Path, Path> directoryByPackage = new LinkedHashMap<>();

    KernelPackages(KernelCache cache, List<Path> packages) {
        this.cache = cache;
        this.firstPackage = packages.get(0);
        packages.forEach(archive -> directoryByPackage.put(archive, unpack(cache, archive)));
    }

    static boolean isPackage(Path file) {
        return Directories.name(file).endsWith(".deb") && !Files.isDirectory(file);
    }

    /**
     * Unpacks a package into the cache, and returns its directory. The directory's name is a hash of the package. So a
     * changed package gets a new directory, and does not replace files from which another run of pagetwin is booting.
     */
    static Path unpack(KernelCache cache, Path archive) {
        Path root = cache.ownKernelsDirectory().resolve(Digest.of(Directories.readBytes(archive)));
        if (!Checksums.intact(root)) {
            Directories.replaceAtomically(root, to -> {
                Apt.unpack(List.of(archive), to, cache.scratch());
                Checksums.record(to);
            });
        }
        return root;
    }

    Path image() {
        Path root = directoryWith(Part.IMAGE);
        if (root == null) {
            throw missing(Part.IMAGE, "kernel image");
        }
        return Part.IMAGE.findIn(root).orElseThrow();
    }

    /** The directory below which the modules are. Null if the kernel is a single package without modules. */
    @Nullable
    Path modules() {
        Path root = directoryWith(Part.MODULES);
        if (root == null && !isSinglePackage()) {
            throw missing(Part.MODULES, "modules");
        }
        return root;
    }

    /** The kernel's config file, or null if no package has one. */
    @Nullable
    Path config() {
        Path root = directoryWith(Part.CONFIG);
        return root == null ? null : Part.CONFIG.findIn(root).orElseThrow();
    }

    /**
     * Returns the directory of the unpacked package that has a part, or null if no package has it. The packages that
     * are already unpacked are tried first, and then the siblings.
     */
    private @Nullable Path directoryWith(Part part) {
        List<Path> matching = directoryByPackage.entrySet().stream()
                .filter(entry -> part.isIn(entry.getValue()))
                .<Path>map(Map.Entry::getKey)
                .toList();
        if (matching.size() > 1) {
            throw new SetupException(matching.get(1) + ": has the same part of a kernel as " + matching.get(0)
                    + "; give one image and its modules");
        }
        List<Path> candidates = new ArrayList<>(matching);
        for (String kind : part.packageKinds) {
            Path sibling = sibling(kind);
            if (Files.isRegularFile(sibling)) {
                candidates.add(sibling);
            }
        }
        for (Path archive : candidates) {
            Path root = directoryByPackage.computeIfAbsent(archive, unused -> unpack(cache, archive));
            if (part.isIn(root)) {
                return root;
            }
        }
        return null;
    }

    /** Whether one package holds both the image and the config, as with older kernels. */
    private boolean isSinglePackage() {
        return directoryByPackage.values().stream().anyMatch(root -> Part.IMAGE.isIn(root) && Part.CONFIG.isIn(root));
    }

    private Path sibling(String kind) {
        return firstPackage.resolveSibling(
                Directories.name(firstPackage).replaceFirst(KIND_PREFIX, "linux-" + kind + "-"));
    }

    /** The error for a part that was not found. It names the package that usually has the part. */
    private SetupException missing(Part part, String description) {
        String kind = part.packageKinds.get(0);
        Path sibling = sibling(kind);
        return new SetupException(firstPackage + ": has no " + description + "; give "
                + (Files.exists(sibling) ? "the linux-" + kind + " package" : sibling.getFileName() + " beside it or")
                + " as another --kernel");
    }
}
