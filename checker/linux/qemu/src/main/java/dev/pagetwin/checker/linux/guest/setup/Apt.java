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
 * Downloads and unpacks Debian packages without installing them, so no root is needed.
 *
 * <p>It runs the host's apt with an {@link AptConfiguration} for one suite (a Debian release) and one architecture. The
 * first query fetches the suite's package lists, and apt verifies all downloads against their signatures.
 */
final class Apt {
    /** The words in apt's error line if a package list is past its Valid-Until date. */
    private static final String EXPIRED = "is expired";

    static final Duration TIMEOUT = Duration.ofMinutes(15);

    private final Path directory;
    private final Suite suite;
    private final Mirror mirror;
    private final AptConfiguration configuration;
    private final Consumer<String> progress;
    private boolean hasPackageLists;

    /** Keeps apt's state in {@code directory}, and reports each download to {@code progress}. */
    Apt(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.mirror = mirror;
        this.progress = progress;
        this.configuration = new AptConfiguration(directory, suite, architecture, mirror, progress);
    }

    /** A package version available from apt. */
    record PackageVersion(String name, String version) {}

    /** One download: a summary line for the user, the number of packages, and their total size. */
    record Fetched(String line, int packages, long bytes) {}

    /** Picks the files that are worth keeping from unpacked packages, and puts them into the directory {@code to}. */
    @FunctionalInterface
    interface Installer {
        /** @throws IOException if the package's files cannot be copied */
        void install(Path unpacked, Path to) throws IOException;
    }

    /** A suite cannot be read, because its package list is past its Valid-Until date. */
    static final class ExpiredList extends SetupException {
        private static final long serialVersionUID = 1L;

        ExpiredList(String message) {
            super(message);
        }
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
     * the files that the installer picks.
     */
    Fetched install(List<String> names, Path target, Installer installer) {
        List<PackageVersion> wanted = new ArrayList<>(withDependencies(names));
        // Messages name the first package of the list, so the first requested package is moved to the front.
        wanted.sort(Comparator.comparingInt(candidate -> candidate.name().equals(names.get(0)) ? 0 : 1));
        return installExactly(wanted, target, installer);
    }

    /**
     * As {@link #install}, but downloads exactly these versions, without their dependencies. Messages name the first
     * package.
     *
     * @throws SetupException if a package cannot be fetched or unpacked
     */
    Fetched installExactly(List<PackageVersion> wanted, Path target, Installer installer) {
        PackageVersion main = wanted.get(0);
        List<String> versions = wanted.stream()
                .map(candidate -> candidate.name() + "=" + candidate.version())
                .toList();
        long bytes = AptOutput.totalBytes(query("apt-get -q download --print-uris", versions));
        progress.accept("fetching " + main.name() + ", " + Directories.megabytes(bytes));
        Directories.withTemporary(directory, work -> {
            Path unpacked = work.resolve("root");
            unpack(download(versions, work), unpacked, /* scratch= */ directory);
            Directories.replaceAtomically(target, to -> installer.install(unpacked, to));
        });
        String more = wanted.size() == 1 ? "" : " and " + (wanted.size() - 1) + " more";
        // "apt-cache madison" lists the archive of each version, such as trixie-security. suite.word() is the suite's
        // name, such as trixie.
        String sources = query("apt-cache madison", List.of(main.name()));
        String archive = AptOutput.archiveName(sources, main.version(), /* fallback= */ suite.word());
        String line = main.name() + " " + main.version() + more + " from " + archive;
        return new Fetched(line + ", " + Directories.megabytes(bytes), wanted.size(), bytes);
    }

    /**
     * Downloads packages, each given as {@code NAME=VERSION}, into an empty directory, and returns their files. apt
     * checks each file against the signed package lists.
     */
    private List<Path> download(List<String> versions, Path to) {
        Subprocess.Result result = runApt("apt-get -q download", versions, to);
        List<Path> packages = Directories.filesBelow(to);
        if (!result.succeeded() || packages.size() < versions.size()) {
            throw notFetched(result.errorLine());
        }
        return packages;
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
        fetchPackageListsOnce();
        Subprocess.Result simulation = runApt("apt-get -q -s --no-install-recommends install", names, directory);
        return AptOutput.installedPackages(simulation.outputOrThrow(suite.word() + ": "));
    }

    /**
     * Every version of the {@code linux-*} packages whose names match. A suite may have several versions of a package.
     */
    List<PackageVersion> kernelPackagesMatching(Pattern names) {
        Stream<String> kernelPackages =
                query("apt-cache pkgnames linux-", List.of()).lines();
        List<String> matching = kernelPackages.filter(names.asMatchPredicate()).toList();
        return AptOutput.shownPackages(query("apt-cache show", matching));
    }

    /**
     * Starts at the package {@code name}, and follows its dependencies on {@code linux-*} packages transitively. Of all
     * these packages, returns those that match the pattern {@code names}, each in its newest version. The list is empty
     * if {@code name} is unknown.
     */
    List<PackageVersion> withKernelDependencies(String name, Pattern names) {
        List<PackageVersion> found = new ArrayList<>();
        List<String> queue = new ArrayList<>(List.of(name));
        // A breadth-first search: the loop appends each new dependency to the queue, and removes nothing.
        for (int i = 0; i < queue.size(); i++) {
            String description = query("apt-cache show --no-all-versions", List.of(queue.get(i)));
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
        found.removeIf(candidate -> !names.matcher(candidate.name()).matches());
        return found;
    }

    /**
     * Runs an apt command that asks about packages, and returns its output. The exit status is ignored, so an unknown
     * package gives empty output.
     */
    private String query(String command, List<String> packages) {
        fetchPackageListsOnce();
        return runApt(command, packages, directory).out();
    }

    /** Fetches the package lists once. apt verifies their signatures. */
    private void fetchPackageListsOnce() {
        if (hasPackageLists) {
            return;
        }
        progress.accept("fetching what " + suite.word() + " has");
        configuration.write();
        Subprocess.Result result = runApt("apt-get -q update --error-on=any", List.of(), directory);
        if (!result.succeeded()) {
            String hint = result.errorLine().contains(EXPIRED) ? "; use --allow-expired to accept it" : "";
            throw notFetched(result.errorLine() + hint);
        }
        hasPackageLists = true;
    }

    /** Runs an apt command with the private configuration. The packages are appended as arguments. */
    private Subprocess.Result runApt(String command, List<String> packages, Path workingDirectory) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(packages);
        return new Subprocess(words)
                .withEnvironment("APT_CONFIG", directory.resolve("apt.conf").toString())
                .inDirectory(workingDirectory)
                .run(directory.resolve("log"), TIMEOUT);
    }

    /**
     * Returns the exception for a failed download, given apt's error line. The message names the suite and the mirror.
     */
    private SetupException notFetched(String reason) {
        String site = mirror.sites(configuration.sharedDirectory()).main();
        return failure(suite.word() + " at " + site + ": cannot be fetched, ", reason);
    }

    /**
     * Returns an exception whose message is {@code prefix} followed by apt's error line. It is an {@link ExpiredList}
     * if that line reports an expired package list.
     */
    static SetupException failure(String prefix, String errorLine) {
        String message = prefix + errorLine;
        return errorLine.contains(EXPIRED) ? new ExpiredList(message) : new SetupException(message);
    }
}
