package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes the private configuration with which an {@link Apt} runs the host's apt for one suite and architecture. All of
 * apt's files are then in {@code directory}. Of the host's own apt state, only the proxy settings are used.
 */
record AptConfiguration(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
    /** Creates apt's private directories and configuration files. */
    void write() {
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

    /** The directory for what {@link Mirror} fetches once for all suites, such as Debian's keys. */
    Path sharedDirectory() {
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

    /** Returns the lines of {@code apt.conf}. */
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
                new Subprocess("apt-config", "dump").run(directory, Apt.TIMEOUT).out();
        hostSettings
                .lines()
                .filter(line -> line.matches("(?i)Acquire::https?::Proxy.*"))
                .forEach(lines::add);
        return lines;
    }
}
