package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Downloads and unpacks Debian packages without installing them, so no root is needed. One object serves one suite (a
 * Debian release) and one architecture. {@link AptCommands} runs the host's apt, and {@link AptOutput} parses what it
 * prints.
 */
final class Apt {
    private static final Comparator<Boolean> TRUE_FIRST = Comparator.reverseOrder();

    private final Path directory;
    private final Suite suite;
    private final AptCommands commands;
    private final Consumer<String> progress;

    /** Keeps apt's state in {@code directory}, and reports each download to {@code progress}. */
    Apt(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.progress = progress;
        this.commands = new AptCommands(directory, suite, architecture, mirror, progress);
    }

    /** A package version available from apt. */
    record PackageVersion(String name, String version) {}

    /** One download: a summary line for the user, the number of packages, and their total size. */
    record Fetched(String summary, int packages, long bytes) {}

    /** Picks the files that are worth keeping from unpacked packages, and puts them into the directory {@code to}. */
    @FunctionalInterface
    interface FilePicker {
        /** @throws IOException if the package's files cannot be copied */
        void copyWantedFiles(Path unpacked, Path to) throws IOException;
    }

    static boolean isAvailable() {
        return HostPackages.missing(List.of("apt-get", "apt-cache", "apt-config", "dpkg", "dpkg-deb"))
                .isEmpty();
    }

    /** Throws {@link SetupException} if the host lacks apt or dpkg. */
    static void requireAvailable() {
        if (!isAvailable()) {
            throw new SetupException("found no apt to fetch Debian's packages with; "
                    + "test your own kernel with linux check --tree TREE or linux check --kernel IMAGE");
        }
    }

    /** The host's dpkg architecture name. {@code scratch} is a directory for temporary files. */
    static String hostArchitecture(Path scratch) {
        return new Subprocess("dpkg", "--print-architecture")
                .run(scratch, Duration.ofMinutes(1))
                .outputOrThrow("dpkg --print-architecture: ")
                .strip();
    }

    /**
     * Downloads packages with their dependencies, and unpacks them. The directory {@code target} is then replaced with
     * the files that {@code picker} puts there.
     */
    Fetched fetchWithDependencies(List<String> names, Path target, FilePicker picker) {
        List<PackageVersion> wanted = new ArrayList<>(withDependencies(names));
        // Messages name the first package of the list, so the first requested package is moved to the front.
        String mainName = names.get(0);
        wanted.sort(Comparator.comparing(candidate -> candidate.name().equals(mainName), TRUE_FIRST));
        return fetchExactly(wanted, target, picker);
    }

    /**
     * As {@link #fetchWithDependencies}, but downloads exactly these versions, without their dependencies. Messages
     * name the first package.
     *
     * @throws SetupException if a package cannot be fetched or unpacked
     */
    Fetched fetchExactly(List<PackageVersion> wanted, Path target, FilePicker picker) {
        String firstName = wanted.get(0).name();
        List<String> versions = wanted.stream()
                .map(candidate -> candidate.name() + "=" + candidate.version())
                .toList();
        long bytes = AptOutput.totalBytes(commands.query("apt-get -q download --print-uris", versions));
        progress.accept("fetching " + firstName + ", " + Directories.megabytes(bytes));
        Directories.withTemporary(directory, work -> {
            Path unpacked = work.resolve("root");
            unpack(commands.download(versions, work), unpacked, /* scratch= */ directory);
            Directories.replaceAtomically(target, to -> picker.copyWantedFiles(unpacked, to));
        });
        return new Fetched(describe(wanted) + ", " + Directories.megabytes(bytes), wanted.size(), bytes);
    }

    /** Returns a text of the form {@code NAME VERSION and 3 more from trixie-security}. */
    private String describe(List<PackageVersion> packages) {
        PackageVersion first = packages.get(0);
        String more = packages.size() == 1 ? "" : " and " + (packages.size() - 1) + " more";
        String archivesByVersion = commands.query("apt-cache madison", List.of(first.name()));
        String archive = AptOutput.archiveName(archivesByVersion, first.version(), /* fallback= */ suite.word());
        return first.name() + " " + first.version() + more + " from " + archive;
    }

    /** Unpacks packages into one directory without installing them. */
    static void unpack(List<Path> packages, Path to, Path scratch) {
        for (Path archive : packages) {
            new Subprocess("dpkg-deb", "-x", archive.toString(), to.toString())
                    .run(scratch, Duration.ofMinutes(5))
                    .outputOrThrow(Directories.name(archive) + ": cannot be unpacked, ");
        }
    }

    /** These packages and their transitive dependencies. */
    List<PackageVersion> withDependencies(List<String> names) {
        return AptOutput.packagesToInstall(commands.simulateInstall(names));
    }

    /**
     * Every version of the {@code linux-*} packages whose names match. A suite may have several versions of a package.
     */
    List<PackageVersion> kernelPackagesMatching(Pattern names) {
        Stream<String> kernelPackages =
                commands.query("apt-cache pkgnames linux-", List.of()).lines();
        List<String> matching = kernelPackages.filter(names.asMatchPredicate()).toList();
        return AptOutput.shownPackages(commands.query("apt-cache show", matching));
    }

    /**
     * Returns the package {@code name} and the {@code linux-*} packages on which it depends, directly or not. The
     * result has only the packages that match {@code wantedNames}, each in its newest version. It is empty if
     * {@code name} is unknown.
     */
    List<PackageVersion> withKernelDependencies(String name, Pattern wantedNames) {
        List<PackageVersion> found = new ArrayList<>();
        List<String> queue = new ArrayList<>(List.of(name));
        // A breadth-first search: the loop appends each new dependency to the queue, and removes nothing.
        for (int i = 0; i < queue.size(); i++) {
            String description = commands.query("apt-cache show --no-all-versions", List.of(queue.get(i)));
            // The description is of the newest version of the package, and is empty if the package is unknown.
            List<PackageVersion> newest = AptOutput.shownPackages(description);
            if (!newest.isEmpty()) {
                found.add(newest.get(0));
            }
            for (String dependency : AptOutput.kernelDependencies(description)) {
                if (!queue.contains(dependency)) {
                    queue.add(dependency);
                }
            }
        }
        found.removeIf(candidate -> !wantedNames.matcher(candidate.name()).matches());
        return found;
    }
}
