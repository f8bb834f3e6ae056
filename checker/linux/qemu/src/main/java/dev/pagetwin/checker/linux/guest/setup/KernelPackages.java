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
 * <em>kind</em>. If the user's packages lack a part, this class looks for a <em>sibling</em> of the first package: a
 * file in the same directory whose name differs only in the kind.
 */
final class KernelPackages {
    /** Matches a package's file name up to the release: {@code linux-binary-} in {@code linux-binary-7.2...deb}. */
    private static final String KIND_PREFIX = "^linux-[a-z-]+?-(?=\\d)";

    private static final Predicate<String> IMAGE = name -> name.startsWith("vmlinuz");
    private static final Predicate<String> MODULE = name -> name.matches(".*\\.ko(\\.\\w+)?");
    private static final Predicate<String> CONFIG = name -> name.matches("config(-\\d.*)?");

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

    /**
     * Unpacks a package, and returns its directory. The directory is named by a hash of the package, so it is never
     * replaced while another run boots from it.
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
     * Keeps the image, the config and the needed modules of a stock kernel, whose packages are all unpacked in one
     * directory.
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
        Path root = packageWith(IMAGE, "binary", "binary-unsigned");
        if (root == null) {
            throw missing("kernel image", "binary");
        }
        return files(root, IMAGE).findFirst().orElseThrow();
    }

    /** The directory below which the modules are. Null if the kernel is a single package without modules. */
    @Nullable
    Path modules() {
        Path root = packageWith(MODULE, "modules");
        if (root == null && !isSinglePackage()) {
            throw missing("modules", "modules");
        }
        return root;
    }

    @Nullable
    Path config() {
        Path root = packageWith(CONFIG, "base");
        return root == null ? null : files(root, CONFIG).findFirst().orElseThrow();
    }

    /**
     * Returns the directory of the package that has a file with a matching name, or null. The user's packages are tried
     * first, and then the siblings of the given kinds.
     */
    private @Nullable Path packageWith(Predicate<String> name, String... kinds) {
        List<Path> holders = directoryByPackage.entrySet().stream()
                .filter(entry -> has(entry.getValue(), name))
                .<Path>map(Map.Entry::getKey)
                .toList();
        if (holders.size() > 1) {
            throw new SetupException(holders.get(1) + ": has the same part of a kernel as " + holders.get(0)
                    + "; give one image and its modules");
        }
        List<Path> candidates = new ArrayList<>(holders);
        Stream.of(kinds).map(this::sibling).filter(Files::isRegularFile).forEach(candidates::add);
        for (Path archive : candidates) {
            Path root = directoryByPackage.computeIfAbsent(archive, unused -> unpack(cache, archive));
            if (has(root, name)) {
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
