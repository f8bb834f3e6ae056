package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says from where pagetwin downloads Debian's packages, and with which keys apt verifies them. The host itself may run
 * another distribution that has apt, such as Ubuntu.
 *
 * @param url the mirror's directory that contains {@code dists} and {@code pool}. Security updates come from this URL
 *     plus {@code -security}. If null, the mirror in the host's apt sources is used, or else Debian's default mirror
 * @param keyring the file with Debian's keys, normally {@link #KEYRING}. If it is missing, the keys are downloaded from
 *     the host's distribution
 * @param allowExpired whether to accept correctly signed package lists after their Valid-Until date
 */
public record Mirror(@Nullable String url, Path keyring, boolean allowExpired) {
    /** The keyring installed by debian-archive-keyring. */
    public static final Path KEYRING = Path.of("/usr/share/keyrings/debian-archive-keyring.gpg");

    static final String KEYRING_PACKAGE = "debian-archive-keyring";

    /** A file below {@code /usr/share} in which Ubuntu names Debian's default mirror. */
    private static final String DEFAULT_MIRROR_FILE = "python-apt/templates/Debian.info";

    /** The URLs of the main archive and of security updates. */
    record Sites(String main, String security) {
        static Sites at(String url) {
            String main = url.replaceFirst("/+$", "");
            return new Sites(main, main + "-security");
        }
    }

    /**
     * Returns the URLs to download from. Call this only when a download is needed, so that a host that knows no mirror
     * can still use the packages in pagetwin's cache.
     *
     * @throws SetupException if no mirror is known
     */
    Sites sites(Path scratch) {
        if (url != null) {
            return Sites.at(url);
        }
        return AptSources.ofHost(scratch).debianSites().orElseGet(() -> defaultSites(scratch));
    }

    /** Looks up Debian's default mirror, for a host whose apt sources name none. */
    private Sites defaultSites(Path scratch) {
        try {
            Path file = fileOfHostPackage(DEFAULT_MIRROR_FILE, "python-apt-common", scratch);
            return Files.readAllLines(file).stream()
                    .filter(line -> line.matches("BaseURI: \\S+/debian/?"))
                    .map(line -> Sites.at(line.split(" ")[1]))
                    .findFirst()
                    .orElseThrow(() -> new SetupException(DEFAULT_MIRROR_FILE + " names none"));
        } catch (IOException | SetupException e) {
            throw new SetupException(
                    "apt's sources name no Debian mirror; add one, or give --mirror URL; " + e.getMessage(), e);
        }
    }

    /**
     * Returns the file with Debian's keys: {@link #keyring} if it is readable, or else the host distribution's copy.
     */
    Path keys(Path scratch) {
        return Files.isReadable(keyring)
                ? keyring
                : fileOfHostPackage("keyrings/" + KEYRING.getFileName(), KEYRING_PACKAGE, scratch);
    }

    /**
     * Returns a file from a package of the host's distribution. If the package is not installed, the host's apt
     * downloads and verifies it, and it is unpacked in {@code scratch}. That needs no root.
     *
     * @param file the file's path below {@code /usr/share}
     */
    private Path fileOfHostPackage(String file, String packageName, Path scratch) {
        // The keyring is in /usr/share/keyrings, so this is /usr/share/FILE. A test can move both to another root.
        Path installed = Directories.parent(keyring).resolveSibling(file);
        if (Files.isReadable(installed)) {
            return installed;
        }
        Path root = scratch.resolve(packageName);
        if (!Files.exists(root)) {
            Directories.replaceAtomically(root, to -> {
                Subprocess.Result result = new Subprocess(AptSources.hostAptGet(), "-q", "download", packageName)
                        .inDirectory(to)
                        .run(scratch, Duration.ofMinutes(5));
                if (!result.succeeded()) {
                    throw new SetupException(packageName + ": cannot be fetched, " + result.errorLine()
                            + "; as root, run apt-get update && apt-get install " + packageName);
                }
                Apt.unpack(Directories.filesBelow(to), to, scratch);
            });
        }
        return root.resolve("usr/share").resolve(file);
    }
}
