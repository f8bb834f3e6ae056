package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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

    private static final String CODENAME = "bullseye|bookworm|trixie|forky|duke|sid";
    private static final String SUITE = "(" + CODENAME + "|(old|un)*stable|testing)";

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
        // With --no-release-info, apt answers even if "apt-get update" has never run.
        String targets = new Subprocess(
                        hostApt(), "indextargets", "--no-release-info", "--format", "$(RELEASE) $(COMPONENT) $(SITE)")
                .run(scratch, Duration.ofMinutes(1))
                .out();
        return sitesIn(targets).orElseGet(() -> defaultSites(scratch));
    }

    /**
     * Finds Debian's archives among the host's apt sources, given as lines of {@code SUITE COMPONENT URL}. Third-party
     * repositories reuse Debian's suite names, so the name alone proves little. The method looks for these lines, the
     * most reliable first:
     *
     * <ol>
     *   <li>a Debian suite with {@code -updates}, such as {@code bookworm-updates};
     *   <li>a Debian suite at a URL whose path is {@code /debian};
     *   <li>any line with a Debian codename.
     * </ol>
     */
    static Optional<Sites> sitesIn(String targets) {
        // Rule 1 may fail although the host has an "-updates" suite, such as Ubuntu's noble-updates. Then the host runs
        // another distribution, and rules 2 and 3 would find only third-party repositories. So they get no lines.
        boolean hasUpdatesSuite =
                firstUrlMatching(targets, "\\S+-updates main .*").isPresent();
        String fallbackTargets = hasUpdatesSuite ? "" : targets;
        return firstUrlMatching(targets, SUITE + "-updates main .*")
                .or(() -> firstUrlMatching(fallbackTargets, SUITE + " main \\w+://[^/]+/debian"))
                .or(() -> firstUrlMatching(fallbackTargets, "(" + CODENAME + ") main .*"))
                .map(main -> new Sites(
                        main,
                        firstUrlMatching(targets, SUITE + "-security main .*").orElse(main + "-security")));
    }

    private Sites defaultSites(Path scratch) {
        try {
            return Files.readAllLines(hostFile(DEFAULT_MIRROR_FILE, "python-apt-common", scratch)).stream()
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
                : hostFile("keyrings/" + KEYRING.getFileName(), KEYRING_PACKAGE, scratch);
    }

    /**
     * Returns a file from a package of the host's distribution. If the package is not installed, the host's apt
     * downloads and verifies it, and it is unpacked in {@code scratch}. That needs no root.
     *
     * @param file the file's path below {@code /usr/share}
     */
    private Path hostFile(String file, String packageName, Path scratch) {
        // The keyring is in /usr/share/keyrings, so this is /usr/share/FILE. A test can move both to another root.
        Path installed = Directories.parent(keyring).resolveSibling(file);
        if (Files.isReadable(installed)) {
            return installed;
        }
        Path root = scratch.resolve(packageName);
        if (!Files.exists(root)) {
            Directories.replaceAtomically(root, to -> {
                Subprocess.Result result = new Subprocess(hostApt(), "-q", "download", packageName)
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

    private static String hostApt() {
        return HostPackages.findOnPath(List.of("apt-get")).get(0).toString();
    }

    /** The URL in the first line that matches the pattern. */
    private static Optional<String> firstUrlMatching(String targets, String pattern) {
        return targets.lines()
                .filter(line -> line.matches(pattern))
                .map(line -> line.split(" ", 3)[2])
                .findFirst();
    }
}
