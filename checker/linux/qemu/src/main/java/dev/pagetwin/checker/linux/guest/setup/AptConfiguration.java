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

/** A private configuration for the host's apt, so that it needs no root. Only the proxy settings are the host's. */
record AptConfiguration(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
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

    Path sharedDirectory() {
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
        String hostSettings = new Subprocess("apt-config", "dump")
                .run(directory, AptCommands.TIMEOUT)
                .out();
        hostSettings
                .lines()
                .filter(line -> line.matches("(?i)Acquire::https?::Proxy.*"))
                .forEach(lines::add);
        return lines;
    }
}
