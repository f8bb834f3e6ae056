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
 * From where Debian's packages are downloaded, and with which keys apt verifies them.
 *
 * @param url has {@code dists} and {@code pool}; plus {@code -security}, it has the updates. If null, the mirror of the
 *     host's apt, or else Debian's default
 * @param keyring if it is missing, the keys are downloaded from the host's distribution
 */
public record Mirror(@Nullable String url, Path keyring, boolean allowExpired) {
    public static final Path KEYRING = Path.of("/usr/share/keyrings/debian-archive-keyring.gpg");

    static final String KEYRING_PACKAGE = "debian-archive-keyring";

    /** A file below {@code /usr/share} in which Ubuntu names Debian's default mirror. */
    private static final String DEFAULT_MIRROR_FILE = "python-apt/templates/Debian.info";

    record Sites(String main, String security) {
        static Sites at(String url) {
            String main = url.replaceFirst("/+$", "");
            return new Sites(main, main + "-security");
        }
    }

    /**
     * Call this only for a download, so that a host that knows no mirror can still use the cache.
     *
     * @throws SetupException if no mirror is known
     */
    Sites sites(Path scratch) {
        if (url != null) {
            return Sites.at(url);
        }
        return AptSources.ofHost(scratch).debianSites().orElseGet(() -> defaultSites(scratch));
    }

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

    Path keys(Path scratch) {
        return Files.isReadable(keyring)
                ? keyring
                : fileOfHostPackage("keyrings/" + KEYRING.getFileName(), KEYRING_PACKAGE, scratch);
    }

    /** {@code file} is below {@code /usr/share}. A package that is not installed is unpacked in {@code scratch}. */
    private Path fileOfHostPackage(String file, String packageName, Path scratch) {
        // This is /usr/share/FILE, unless a test has moved the keyring to another root.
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

    /** The repositories of the host's apt, with a line {@code SUITE COMPONENT URL} for each. */
    record AptSources(String text) {
        private static final String CODENAME = "bullseye|bookworm|trixie|forky|duke|sid";
        private static final String SUITE = "(" + CODENAME + "|(old|un)*stable|testing)";

        static AptSources ofHost(Path scratch) {
            // With --no-release-info, apt answers even if "apt-get update" has never run.
            Subprocess list = new Subprocess(
                    hostAptGet(), "indextargets", "--no-release-info", "--format", "$(RELEASE) $(COMPONENT) $(SITE)");
            return new AptSources(list.run(scratch, Duration.ofMinutes(1)).out());
        }

        static String hostAptGet() {
            return HostPackages.findOnPath(List.of("apt-get")).get(0).toString();
        }

        Optional<Mirror.Sites> debianSites() {
            Optional<String> security = firstUrlMatching(SUITE + "-security main .*");
            return mainArchive().map(main -> new Mirror.Sites(main, security.orElse(main + "-security")));
        }

        /**
         * Third parties reuse Debian's suite names, so the most reliable sign, an {@code -updates} suite, goes first.
         */
        private Optional<String> mainArchive() {
            Optional<String> debianUpdates = firstUrlMatching(SUITE + "-updates main .*");
            if (debianUpdates.isPresent()) {
                return debianUpdates;
            }
            // With a suite such as Ubuntu's noble-updates, any line that looks like Debian's belongs to a third party.
            boolean runsOtherDistribution =
                    firstUrlMatching("\\S+-updates main .*").isPresent();
            if (runsOtherDistribution) {
                return Optional.empty();
            }
            Optional<String> withDebianPath = firstUrlMatching(SUITE + " main \\w+://[^/]+/debian");
            if (withDebianPath.isPresent()) {
                return withDebianPath;
            }
            return firstUrlMatching("(" + CODENAME + ") main .*");
        }

        private Optional<String> firstUrlMatching(String pattern) {
            return text.lines()
                    .filter(line -> line.matches(pattern))
                    .map(line -> line.split(" ", 3)[2])
                    .findFirst();
        }
    }
}
