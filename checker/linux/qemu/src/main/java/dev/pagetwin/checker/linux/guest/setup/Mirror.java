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
 * A Debian mirror and its trusted keys.
 *
 * @param url the directory containing {@code dists} and {@code pool}, to which {@code -security} is appended for
 *     security updates; null for the mirrors in the host's apt sources, or else Debian's default one
 * @param keyring the keys that apt trusts; if the file is missing, they come from the host's own archive
 * @param expired whether to accept correctly signed lists after their Valid-Until date
 */
public record Mirror(@Nullable String url, Path keyring, boolean expired) {
    /** The keyring installed by debian-archive-keyring. */
    public static final Path KEYRING = Path.of("/usr/share/keyrings/debian-archive-keyring.gpg");

    static final String KEYRING_PACKAGE = "debian-archive-keyring";

    /** A file below {@code /usr/share} in which Ubuntu names Debian's default mirror. */
    private static final String TEMPLATE = "python-apt/templates/Debian.info";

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
     * Returns the archives to fetch from. Call this only to fetch: a host without Debian sources can still use its
     * cache.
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
     * Finds Debian's archives among the host's apt sources, given as lines of {@code SUITE COMPONENT URL}. Other
     * vendors reuse Debian's suite names, so these signs are tried from the most reliable to the least:
     *
     * <ol>
     *   <li>a Debian suite with {@code -updates};
     *   <li>a Debian suite at a URL whose path is {@code /debian};
     *   <li>any line with a Debian codename.
     * </ol>
     */
    static Optional<Sites> sitesIn(String targets) {
        // A host that gets its updates from another distribution, such as Ubuntu, has lines with a Debian suite only
        // from third-party vendors. On such a host the two weaker signs get no lines to search.
        String weakCandidates =
                firstUrlMatching(targets, "\\S+-updates main .*").isPresent() ? "" : targets;
        return firstUrlMatching(targets, SUITE + "-updates main .*")
                .or(() -> firstUrlMatching(weakCandidates, SUITE + " main \\w+://[^/]+/debian"))
                .or(() -> firstUrlMatching(weakCandidates, "(" + CODENAME + ") main .*"))
                .map(main -> new Sites(
                        main,
                        firstUrlMatching(targets, SUITE + "-security main .*").orElse(main + "-security")));
    }

    private Sites defaultSites(Path scratch) {
        try {
            return Files.readAllLines(hostFile(TEMPLATE, "python-apt-common", scratch)).stream()
                    .filter(line -> line.matches("BaseURI: \\S+/debian/?"))
                    .map(line -> Sites.at(line.split(" ")[1]))
                    .findFirst()
                    .orElseThrow(() -> new SetupException(TEMPLATE + " names none"));
        } catch (IOException | SetupException e) {
            throw new SetupException(
                    "apt's sources name no Debian mirror; add one, or give --mirror URL; " + e.getMessage(), e);
        }
    }

    /** Debian's keys, as the host's distribution has them. */
    Path keys(Path scratch) {
        return Files.isReadable(keyring)
                ? keyring
                : hostFile("keyrings/" + KEYRING.getFileName(), KEYRING_PACKAGE, scratch);
    }

    /**
     * Returns a file of a package, given by its path below {@code /usr/share}. If the package is not installed, the
     * host's apt downloads and verifies it, which needs no root.
     */
    private Path hostFile(String file, String packageName, Path scratch) {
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
