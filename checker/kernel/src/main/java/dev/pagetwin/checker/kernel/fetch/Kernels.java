package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Checksums;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Debian's kernels, of which the image, a few modules and the configuration are kept. */
final class Kernels {
    private final KernelCache cache;
    private final Function<Suite, Apt> apts;
    private final Path scratch;

    Kernels(KernelCache cache, Function<Suite, Apt> apts, Path scratch) {
        this.cache = cache;
        this.apts = apts;
        this.scratch = scratch;
    }

    /** A kernel in a Debian suite, and its packages. */
    record Found(String name, String release, Suite suite, List<Apt.Wanted> parts) {}

    /** Looks for a version in the suites that may have it. */
    Found find(KernelVersion wanted) {
        KernelVersion.Offer offer = wanted.offer(apts, wanted.images());
        if (offer == null) {
            String looked = wanted.suites().stream().map(Suite::word).collect(Collectors.joining(", "));
            throw new SetupException("kernel " + wanted.version() + wanted.pages() + ": found none in " + looked + ", "
                    + KernelVersion.EXPECTED);
        }
        Apt.Wanted image = offer.offered();
        return new Found(
                wanted.name(image.version()),
                image.name().substring("linux-image-".length()),
                offer.apt().suite(),
                offer.apt().following(image.name(), wanted.parts()));
    }

    /** Downloads a kernel and keeps its image, config and required modules. */
    FetchedPackages fetch(Found found) {
        Apt apt = apts.apply(found.suite());
        FetchedPackages[] fetched = new FetchedPackages[1];
        Directories.beside(scratch, unpacked -> {
            Path packages = Files.createDirectories(unpacked.resolve("packages"));
            Path root = Files.createDirectories(unpacked.resolve("root"));
            List<Path> files = apt.download(found.parts(), packages);
            String main = main(found);
            String archive = apt.archive(found.parts().stream()
                    .filter(one -> one.name().equals(main))
                    .findFirst()
                    .orElseThrow());
            fetched[0] = FetchedPackages.of(main, found.parts(), files, archive);
            Apt.unpack(files, root, scratch);
            Directories.whole(cache.directoryOf(found.name()), to -> {
                keep(root, found.release(), to);
                Apt.note(found.parts(), archive, to.resolve("packages"));
                Checksums.record(to);
            });
        });
        return fetched[0];
    }

    private static String main(Found found) {
        return "linux-image-" + found.release();
    }

    private void keep(Path root, String release, Path to) throws IOException {
        Path image = one(root, Map.of("vmlinuz-" + release, "boot", "vmlinuz", release));
        Files.write(to.resolve("Image"), BuiltKernel.read(image));
        Path directory = Files.createDirectories(to.resolve("lib/modules").resolve(release));
        Path modules = List.of("usr/lib/modules", "lib/modules").stream()
                .map(place -> root.resolve(place).resolve(release))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow(() -> new SetupException(release + ": found no modules in its packages, expected some"));
        new Modules(modules, release, cache.xz(), scratch).take(directory);
        for (Path file : Directories.files(root)) {
            if (Directories.name(file).equals("config-" + release) || file.equals(modules.resolve("config"))) {
                Files.copy(file, to.resolve("config"));
            }
        }
        Files.writeString(to.resolve("release"), release + "\n");
    }

    /** Finds a file that matches one of the pairs of file name and parent directory name. */
    private static Path one(Path root, Map<String, String> directories) {
        return Directories.files(root).stream()
                .filter(file ->
                        Directories.name(Directories.parent(file)).equals(directories.get(Directories.name(file))))
                .findFirst()
                .orElseThrow(
                        () -> new SetupException(root + ": found no image, expected one of " + directories.keySet()));
    }
}
