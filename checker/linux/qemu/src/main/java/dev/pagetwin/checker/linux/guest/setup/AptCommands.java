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
import java.util.List;
import java.util.function.Consumer;

/** Runs the host's apt with a private configuration. apt verifies all downloads against their signatures. */
final class AptCommands {
    private static final String EXPIRED = "is expired";

    static final Duration TIMEOUT = Duration.ofMinutes(15);

    private final Path directory;
    private final Suite suite;
    private final Mirror mirror;
    private final Consumer<String> progress;
    private boolean hasPackageLists;

    private final String architecture;

    AptCommands(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.mirror = mirror;
        this.progress = progress;
        this.architecture = architecture;
    }

    /** A suite cannot be read, because its package list is past its Valid-Until date. */
    static final class ExpiredList extends SetupException {
        private static final long serialVersionUID = 1L;

        ExpiredList(String message) {
            super(message);
        }
    }

    /** The exit status is ignored, so an unknown package gives empty output. */
    String query(String command, List<String> packages) {
        fetchPackageListsOnce();
        return runApt(command, packages, directory).out();
    }

    String simulateInstall(List<String> names) {
        fetchPackageListsOnce();
        Subprocess.Result simulation = runApt("apt-get -q -s --no-install-recommends install", names, directory);
        return simulation.outputOrThrow(suite.word() + ": ");
    }

    /** Each version is {@code NAME=VERSION}. The directory must be empty. */
    List<Path> download(List<String> versions, Path to) {
        Subprocess.Result result = runApt("apt-get -q download", versions, to);
        List<Path> packages = Directories.filesBelow(to);
        if (!result.succeeded() || packages.size() < versions.size()) {
            throw notFetched(result.errorLine());
        }
        return packages;
    }

    private void fetchPackageListsOnce() {
        if (hasPackageLists) {
            return;
        }
        progress.accept("fetching what " + suite.word() + " has");
        writeConfiguration();
        Subprocess.Result result = runApt("apt-get -q update --error-on=any", List.of(), directory);
        if (!result.succeeded()) {
            String hint = result.errorLine().contains(EXPIRED) ? "; use --allow-expired to accept it" : "";
            throw notFetched(result.errorLine() + hint);
        }
        hasPackageLists = true;
    }

    private Subprocess.Result runApt(String command, List<String> packages, Path workingDirectory) {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(packages);
        return new Subprocess(words)
                .withEnvironment("APT_CONFIG", directory.resolve("apt.conf").toString())
                .inDirectory(workingDirectory)
                .run(directory.resolve("log"), TIMEOUT);
    }

    private SetupException notFetched(String reason) {
        String site = mirror.sites(sharedDirectory()).main();
        return failure(suite.word() + " at " + site + ": cannot be fetched, ", reason);
    }

    static SetupException failure(String prefix, String errorLine) {
        String message = prefix + errorLine;
        return errorLine.contains(EXPIRED) ? new ExpiredList(message) : new SetupException(message);
    }

    // The private configuration for the host's apt, so that it needs no root. Only the proxy settings are the host's.

    private void writeConfiguration() {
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
            throw Directories.cannotWrite(directory, e);
        }
    }

    private Path sharedDirectory() {
        return directory.resolveSibling("shared");
    }

    /**
     * Bookworm's keys sign everything that pagetwin fetches, but Ubuntu 22.04's keyring is too old to have them. It can
     * still verify bullseye, whose keyring package has them, so a second {@code Apt} fetches that.
     */
    private Path keyring() throws IOException {
        Path hostKeys = mirror.keys(sharedDirectory());
        // The second Apt comes here too. The host's keys suffice for bullseye, so the recursion ends.
        if (suite == Suite.BULLSEYE || hasBookwormKeys(hostKeys)) {
            return hostKeys;
        }
        Path newer = sharedDirectory().resolve("newer-keys");
        if (!Files.exists(newer)) {
            new Apt(directory.resolveSibling("keys"), Suite.BULLSEYE, architecture, mirror, progress)
                    .fetchWithDependencies(
                            List.of(Mirror.KEYRING_PACKAGE),
                            newer,
                            (unpacked, to) ->
                                    Files.copy(Path.of(unpacked + "/" + Mirror.KEYRING), to.resolve("keys.gpg")));
        }
        return newer.resolve("keys.gpg");
    }

    /** A keyring is a binary file, but the names of its keys occur in it as plain text. */
    private static boolean hasBookwormKeys(Path keyring) throws IOException {
        return Files.readString(keyring, StandardCharsets.ISO_8859_1).contains(Suite.BOOKWORM.word());
    }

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
        boolean allowsExpiredLists = mirror.allowExpired();
        if (allowsExpiredLists) {
            lines.add("Acquire::Check-Valid-Until \"false\";");
        }
        String hostSettings =
                new Subprocess("apt-config", "dump").run(directory, TIMEOUT).out();
        hostSettings
                .lines()
                .filter(line -> line.matches("(?i)Acquire::https?::Proxy.*"))
                .forEach(lines::add);
        return lines;
    }
}
