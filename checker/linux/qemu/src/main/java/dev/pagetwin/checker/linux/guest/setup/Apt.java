package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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
 * <p>It runs the host's apt with a private configuration for one suite (a Debian release) and one architecture. Of the
 * host's apt state, only the proxy settings are used. The first query fetches the suite's package lists, and apt
 * verifies all downloads against their signatures.
 */
final class Apt {
    /** The words in apt's error line if a package list is past its Valid-Until date. */
    private static final String EXPIRED = "is expired";

    private static final Duration TIMEOUT = Duration.ofMinutes(15);

    /**
     * Matches one package in the output of {@code apt-cache show}. Group 1 is the name from the line
     * {@code Package: NAME}, and group 2 is the version from the next line {@code Version: VERSION}.
     */
    private static final String NAME_AND_VERSION = "(?s)^Package: (\\S+).*?^Version: (\\S+)";

    private final Path directory;
    private final Suite suite;
    private final String architecture;
    /** The server from which packages are fetched, and the user's options for it. */
    private final Mirror mirror;

    private final Consumer<String> progress;
    private boolean hasPackageLists;

    /** Keeps apt's state in {@code directory}, and reports each download to {@code progress}. */
    Apt(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.architecture = architecture;
        this.mirror = mirror;
        this.progress = progress;
    }

    /** A package version available from apt. */
    record PackageVersion(String name, String version) {}

    /** One download: a summary line for the user, the number of packages, and their total size. */
    record Fetched(String line, int packages, long bytes) {}

    static boolean available() {
        return HostPackages.missing(List.of("apt-get", "apt-cache", "apt-config", "dpkg", "dpkg-deb"))
                .isEmpty();
    }

    /** Throws {@link SetupException} if the host lacks apt or dpkg. */
    static void check() {
        if (!available()) {
            throw new SetupException("found no apt to fetch Debian's packages with; "
                    + "test your own kernel with linux check --tree TREE or linux check --kernel IMAGE");
        }
    }

    /** The host's dpkg architecture name. */
    static String host(Path scratch) {
        return new Subprocess("dpkg", "--print-architecture")
                .run(scratch, Duration.ofMinutes(1))
                .orThrow("dpkg --print-architecture: ")
                .strip();
    }

    /** Fetches the package lists once. apt verifies their signatures. */
    private void update() {
        if (hasPackageLists) {
            return;
        }
        progress.accept("fetching what " + suite.word() + " has");
        configure();
        Subprocess.Result result = runApt("apt-get -q update --error-on=any", List.of(), directory);
        if (!result.succeeded()) {
            String hint = result.errorLine().contains(EXPIRED) ? "; use --allow-expired to accept it" : "";
            throw notFetched(result.errorLine() + hint);
        }
        hasPackageLists = true;
    }

    /** A suite cannot be read, because its package list is past its Valid-Until date. */
    static final class ExpiredList extends SetupException {
        private static final long serialVersionUID = 1L;

        ExpiredList(String message) {
            super(message);
        }
    }

    /**
     * Returns the exception for a failed download, given apt's error line. The message names the suite and the mirror.
     */
    private SetupException notFetched(String reason) {
        return failure(
                suite.word() + " at " + mirror.sites(sharedDirectory()).main() + ": cannot be fetched, ", reason);
    }

    /**
     * Returns an {@link ExpiredList} if apt's error line says so, and otherwise a general exception. The message is
     * {@code opening} followed by that line.
     */
    static SetupException failure(String opening, String errorLine) {
        String message = opening + errorLine;
        return errorLine.contains(EXPIRED) ? new ExpiredList(message) : new SetupException(message);
    }

    /** Creates apt's private directories and configuration files. */
    private void configure() {
        try {
            for (String subdirectory : List.of(
                    "etc/apt.conf.d",
                    "etc/preferences.d",
                    "etc/sources.list.d",
                    "etc/trusted.gpg.d",
                    "state/lists/partial",
                    "cache/archives/partial",
                    "log")) {
                Files.createDirectories(directory.resolve(subdirectory));
            }
            // An empty status file tells apt that no package is installed.
            Files.write(directory.resolve("status"), new byte[0]);
            Files.write(
                    directory.resolve("etc/sources.list"),
                    suite.lines(mirror.sites(sharedDirectory()), keyring(), architecture));
            Files.write(directory.resolve("apt.conf"), settings());
        } catch (IOException e) {
            throw Directories.failed(directory, e);
        }
    }

    /** The directory for what {@link Mirror} fetches once for all suites, such as Debian's keys. */
    private Path sharedDirectory() {
        return directory.resolveSibling("shared");
    }

    /**
     * Returns a keyring with the keys of Debian bookworm (release 12), which sign everything that pagetwin fetches.
     *
     * <p>The host's copy of Debian's keyring normally has these keys. The copy in Ubuntu 22.04 is too old, but it can
     * verify the older release bullseye, whose keyring package does have the bookworm keys. So on such a host, a second
     * {@code Apt} fetches that package from bullseye first.
     */
    private Path keyring() throws IOException {
        Path hostKeys = mirror.keys(sharedDirectory());
        // The host's keys suffice for bullseye itself, which also ends the recursion. A keyring has the bookworm keys
        // if the word "bookworm" occurs in the binary file, in the name of a key.
        if (suite == Suite.BULLSEYE
                || Files.readString(hostKeys, StandardCharsets.ISO_8859_1).contains(Suite.BOOKWORM.word())) {
            return hostKeys;
        }
        Path newer = sharedDirectory().resolve("newer-keys");
        if (!Files.exists(newer)) {
            new Apt(directory.resolveSibling("keys"), Suite.BULLSEYE, architecture, mirror, progress)
                    .install(
                            List.of(Mirror.KEYRING_PACKAGE),
                            newer,
                            (unpacked, to) ->
                                    Files.copy(Path.of(unpacked + "/" + Mirror.KEYRING), to.resolve("keys.gpg")));
        }
        return newer.resolve("keys.gpg");
    }

    /** Returns the lines of {@code apt.conf}. They move all of apt's files into {@link #directory}. */
    private List<String> settings() {
        List<String> lines = new ArrayList<>(List.of(
                "APT::Architecture \"" + architecture + "\";",
                "APT::Architectures { \"" + architecture + "\"; };",
                // Do not switch to the user _apt for downloads, since that user may have no access to the directory.
                "APT::Sandbox::User \"\";",
                "Dir \"" + directory + "/\";",
                "Dir::Etc \"" + directory + "/etc/\";",
                "Dir::State \"" + directory + "/state/\";",
                "Dir::State::status \"" + directory + "/status\";",
                "Dir::Cache \"" + directory + "/cache/\";",
                "Dir::Log \"" + directory + "/log/\";",
                "Acquire::Languages \"none\";",
                "Acquire::PDiffs \"false\";",
                "Acquire::Retries \"1\";",
                "Acquire::http::Timeout \"20\";",
                "Acquire::https::Timeout \"20\";"));
        boolean allowsExpiredLists = mirror.expired();
        if (allowsExpiredLists) {
            lines.add("Acquire::Check-Valid-Until \"false\";");
        }
        // Copy the host's proxy settings.
        String hostSettings =
                new Subprocess("apt-config", "dump").run(directory, TIMEOUT).out();
        hostSettings
                .lines()
                .filter(line -> line.matches("(?i)Acquire::https?::Proxy.*"))
                .forEach(lines::add);
        return lines;
    }

    /** Runs an apt command with the private configuration. The packages are appended as arguments. */
    private Subprocess.Result runApt(String command, List<String> packages, Path workingDirectory) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(packages);
        return new Subprocess(words)
                .with("APT_CONFIG", directory.resolve("apt.conf").toString())
                .in(workingDirectory)
                .run(directory.resolve("log"), TIMEOUT);
    }

    /**
     * Runs an apt command that asks about packages, and returns its output. The exit status is ignored, so an unknown
     * package gives empty output.
     */
    private String query(String command, List<String> packages) {
        update();
        return runApt(command, packages, directory).out();
    }

    /** Returns the packages that a pattern finds in apt's output. Group 1 is the name, and group 2 is the version. */
    private static List<PackageVersion> packagesIn(String output, String pattern) {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(output)
                .results()
                .map(match -> new PackageVersion(String.valueOf(match.group(1)), String.valueOf(match.group(2))))
                .toList();
    }

    /** These packages and their transitive dependencies. */
    List<PackageVersion> closure(List<String> names) {
        update();
        Subprocess.Result plan = runApt("apt-get -q -s --no-install-recommends install", names, directory);
        // With -s, apt only simulates the install. It prints "Inst NAME (VERSION ..." for each package.
        return packagesIn(plan.orThrow(suite.word() + ": "), "^Inst (\\S+) .*?\\((\\S+) ");
    }

    /**
     * Every version of the {@code linux-*} packages whose names match. A suite may have several versions of a package.
     */
    List<PackageVersion> named(Pattern names) {
        Stream<String> kernelPackages =
                query("apt-cache pkgnames linux-", List.of()).lines();
        List<String> matching = kernelPackages.filter(names.asMatchPredicate()).toList();
        return packagesIn(query("apt-cache show", matching), NAME_AND_VERSION);
    }

    /**
     * Collects a package and the {@code linux-*} packages on which it depends, directly or not. Returns the newest
     * version of each collected package whose name matches {@code names}. Empty if the package is unknown.
     */
    List<PackageVersion> withKernelDependencies(String name, Pattern names) {
        List<PackageVersion> found = new ArrayList<>();
        List<String> queue = new ArrayList<>(List.of(name));
        // A breadth-first search: the loop appends each new dependency to the queue, and removes nothing.
        for (int i = 0; i < queue.size(); i++) {
            String description = query("apt-cache show --no-all-versions", List.of(queue.get(i)));
            // The description is of the newest version of the package, and is empty if the package is unknown.
            packagesIn(description, NAME_AND_VERSION).stream().limit(1).forEach(found::add);
            // The dependencies are in the line "Depends: NAME (VERSION), NAME, ...". Split that line after "Depends"
            // and at each comma, and take the first word of each piece.
            description
                    .lines()
                    .filter(line -> line.startsWith("Depends: "))
                    .flatMap(line -> Stream.of(line.split("[:,] ")))
                    .map(dependency -> dependency.split(" ")[0])
                    .filter(dependency -> dependency.startsWith("linux-") && !queue.contains(dependency))
                    .forEach(queue::add);
        }
        found.removeIf(candidate -> !names.matcher(candidate.name()).matches());
        return found;
    }

    /**
     * Returns the name of the archive that has this exact version, such as {@code trixie-security}. The name is only
     * for a message, so the suite's name serves if apt does not tell.
     */
    private String archiveNameOf(PackageVersion wanted) {
        // Each line is "NAME | VERSION | URL ARCHIVE/COMPONENT ...".
        for (String line : query("apt-cache madison", List.of(wanted.name())).split("\n")) {
            String[] columns = line.split("\\|");
            if (columns.length == 3 && columns[1].strip().equals(wanted.version())) {
                // words[1] is "ARCHIVE/COMPONENT". Drop everything from the slash on.
                String[] words = columns[2].strip().split(" ");
                return words.length > 1 ? words[1].replaceFirst("/.*", "") : suite.word();
            }
        }
        return suite.word();
    }

    /**
     * Downloads packages, each given as {@code NAME=VERSION}, into an empty directory, and returns their files. apt
     * checks each file against the signed package lists.
     */
    private List<Path> download(List<String> versions, Path to) {
        Subprocess.Result result = runApt("apt-get -q download", versions, to);
        List<Path> packages = Directories.files(to);
        if (!result.succeeded() || packages.size() < versions.size()) {
            throw notFetched(result.errorLine());
        }
        return packages;
    }

    /** Picks the files that are worth keeping from unpacked packages, and puts them into the directory {@code to}. */
    @FunctionalInterface
    interface Installer {
        /** @throws IOException if the package's files cannot be copied */
        void install(Path unpacked, Path to) throws IOException;
    }

    /** Downloads packages with their dependencies, and replaces a directory with what the installer keeps of them. */
    Fetched install(List<String> names, Path target, Installer installer) {
        List<PackageVersion> wanted = new ArrayList<>(closure(names));
        // Messages name the first package of the list, so the first requested package is moved to the front. Only its
        // sort key is false, and false sorts before true.
        wanted.sort(Comparator.comparing(candidate -> !candidate.name().equals(names.get(0))));
        return installExactly(wanted, target, installer);
    }

    /**
     * Downloads these versions without their dependencies, and replaces a directory with what the installer keeps of
     * them. Messages name the first package.
     *
     * @throws SetupException if a package cannot be fetched or unpacked
     */
    Fetched installExactly(List<PackageVersion> wanted, Path target, Installer installer) {
        PackageVersion main = wanted.get(0);
        List<String> versions = wanted.stream()
                .map(candidate -> candidate.name() + "=" + candidate.version())
                .toList();
        long bytes = downloadBytes(versions);
        progress.accept("fetching " + main.name() + ", " + Directories.megabytes(bytes));
        Directories.withTemporary(directory, work -> {
            Path unpacked = work.resolve("root");
            unpack(download(versions, work), unpacked, /* scratch= */ directory);
            Directories.replaceAtomically(target, to -> installer.install(unpacked, to));
        });
        String more = wanted.size() == 1 ? "" : " and " + (wanted.size() - 1) + " more";
        String line = main.name() + " " + main.version() + more + " from " + archiveNameOf(main);
        return new Fetched(line + ", " + Directories.megabytes(bytes), wanted.size(), bytes);
    }

    /** The download size in bytes. apt prints one line per file: URL, name, size and hash. */
    private long downloadBytes(List<String> versions) {
        return query("apt-get -q download --print-uris", versions)
                .lines()
                .map(line -> line.split(" "))
                // Skip any line whose third word is not a number that fits into a long.
                .filter(words -> words.length > 2 && words[2].matches("\\d{1,18}"))
                .mapToLong(words -> Long.parseLong(words[2]))
                .sum();
    }

    /** Unpacks packages into one directory without installing them. */
    static void unpack(List<Path> packages, Path to, Path scratch) {
        for (Path archive : packages) {
            new Subprocess("dpkg-deb", "-x", archive.toString(), to.toString())
                    .run(scratch, Duration.ofMinutes(5))
                    .orThrow(Directories.name(archive) + ": cannot be unpacked, ");
        }
    }
}
