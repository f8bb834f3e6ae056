package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.host.Checksums;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the image, the modules and the config in the Debian packages of one kernel.
 *
 * <p>Older kernels are one package. Newer ones have the image in {@code linux-binary}, the modules in
 * {@code linux-modules} and the config in {@code linux-base}. The word after {@code linux-} is the package's
 * <em>kind</em>.
 *
 * <p>The user need not name every package. Given {@code linux-binary-X.deb}, this class also looks for its
 * <em>siblings</em> in the same directory, such as {@code linux-modules-X.deb}.
 */
final class KernelPackages {
    /** Matches a package's file name up to the release: {@code linux-binary-} in {@code linux-binary-7.2...deb}. */
    private static final String KIND_PREFIX = "^linux-[a-z-]+?-(?=\\d)";

    private static final Predicate<String> IMAGE = name -> name.startsWith("vmlinuz");
    private static final Predicate<String> MODULE = name -> name.matches(".*\\.ko(\\.\\w+)?");
    private static final Predicate<String> CONFIG = name -> name.matches("config(-\\d.*)?");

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

    /**
     * Copies the files that are needed to boot one of Debian's kernels into the directory {@code to}: the image, the
     * config and a few modules.
     *
     * @param root the directory into which all packages of the kernel were unpacked
     */
    static void keepBootFiles(KernelCache cache, Path root, String release, Path to) throws IOException {
        Path image = files(root, IMAGE)
                .findFirst()
                .orElseThrow(() -> new SetupException(release + ": its packages have no image"));
        Files.write(to.resolve("Image"), ImageFile.read(image));
        Path modules = Stream.of("usr/lib/modules/", "lib/modules/")
                .map(place -> root.resolve(place + release))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow(() -> new SetupException(release + ": its packages have no modules"));
        new Modules(modules, release, cache.xz(), cache.scratch())
                .copyNeededTo(Files.createDirectories(to.resolve("lib/modules/" + release)));
        Optional<Path> config = files(root, CONFIG).findFirst();
        if (config.isPresent()) {
            Files.copy(config.get(), to.resolve("config"));
        }
        Files.writeString(to.resolve("release"), release + "\n");
    }

    Path image() {
        Path root = findPackageWith(IMAGE, /* siblingKinds...= */ "binary", "binary-unsigned");
        if (root == null) {
            throw missing("kernel image", /* kind= */ "binary");
        }
        return files(root, IMAGE).findFirst().orElseThrow();
    }

    /** The directory below which the modules are. Null if the kernel is a single package without modules. */
    @Nullable
    Path modules() {
        Path root = findPackageWith(MODULE, /* siblingKinds...= */ "modules");
        if (root == null && !isSinglePackage()) {
            throw missing("modules", /* kind= */ "modules");
        }
        return root;
    }

    /** The kernel's config file, or null if no package has one. */
    @Nullable
    Path config() {
        Path root = findPackageWith(CONFIG, /* siblingKinds...= */ "base");
        return root == null ? null : files(root, CONFIG).findFirst().orElseThrow();
    }

    /**
     * Finds the package that contains a file whose name passes {@code fileName}. Returns the directory in which that
     * package is unpacked, or null if there is no such package. The packages that are already unpacked are tried first,
     * and then the siblings of the given kinds.
     */
    private @Nullable Path findPackageWith(Predicate<String> fileName, String... siblingKinds) {
        List<Path> matching = directoryByPackage.entrySet().stream()
                .filter(entry -> has(entry.getValue(), fileName))
                .<Path>map(Map.Entry::getKey)
                .toList();
        if (matching.size() > 1) {
            throw new SetupException(matching.get(1) + ": has the same part of a kernel as " + matching.get(0)
                    + "; give one image and its modules");
        }
        List<Path> candidates = new ArrayList<>(matching);
        Stream.of(siblingKinds).map(this::sibling).filter(Files::isRegularFile).forEach(candidates::add);
        for (Path archive : candidates) {
            Path root = directoryByPackage.computeIfAbsent(archive, unused -> unpack(cache, archive));
            if (has(root, fileName)) {
                return root;
            }
        }
        return null;
    }

    /** Whether one package holds both the image and the config, as with older kernels. */
    private boolean isSinglePackage() {
        return directoryByPackage.values().stream().anyMatch(unpacked -> has(unpacked, IMAGE) && has(unpacked, CONFIG));
    }

    private Path sibling(String kind) {
        return firstPackage.resolveSibling(
                Directories.name(firstPackage).replaceFirst(KIND_PREFIX, "linux-" + kind + "-"));
    }

    /**
     * The error for a part of the kernel that was not found. {@code kind} is the kind of package that usually has it.
     */
    private SetupException missing(String part, String kind) {
        Path sibling = sibling(kind);
        return new SetupException(firstPackage + ": has no " + part + "; give "
                + (Files.exists(sibling) ? "the linux-" + kind + " package" : sibling.getFileName() + " beside it or")
                + " as another --kernel");
    }

    private static boolean has(Path root, Predicate<String> name) {
        return files(root, name).findAny().isPresent();
    }

    private static Stream<Path> files(Path root, Predicate<String> name) {
        return Directories.filesBelow(root).stream().filter(file -> name.test(Directories.name(file)));
    }
}
