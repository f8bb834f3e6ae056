package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A Debian mirror and its trusted keys.
 *
 * @param url the directory containing {@code dists} and {@code pool}, to which {@code -security} is appended for
 *     security updates; null for the mirrors in the host's apt sources
 * @param keyring the keys that apt trusts
 * @param expired whether to accept correctly signed lists after their Valid-Until date
 */
public record Mirror(@Nullable String url, Path keyring, boolean expired) {
    /** The keyring installed by debian-archive-keyring. */
    public static final Path KEYRING = Path.of("/usr/share/keyrings/debian-archive-keyring.gpg");

    private static final String CODENAME = "bullseye|bookworm|trixie|forky|duke|sid";
    private static final String SUITE = "(" + CODENAME + "|(old|un)*stable|testing)";

    /** The URLs of the main archive and of security updates. */
    record Sites(String main, String security) {}

    /** Call it only to fetch: a host without Debian sources can still use what it has. */
    Sites sites(Path scratch) {
        if (url != null) {
            String main = url.replaceFirst("/+$", "");
            return new Sites(main, main + "-security");
        }
        // Without release information, apt answers before its first update too.
        return sitesIn(new Subprocess(
                        "apt-get", "indextargets", "--no-release-info", "--format", "$(RELEASE) $(COMPONENT) $(SITE)")
                .run(scratch, Duration.ofMinutes(1))
                .out());
    }

    /** Vendors reuse Debian's suite names, so the most telling line wins. */
    static Sites sitesIn(String targets) {
        String main = site(targets, SUITE + "-updates main .*")
                .or(() -> site(targets, SUITE + " main \\w+://[^/]+/debian"))
                .or(() -> site(targets, "(" + CODENAME + ") main .*"))
                .orElseThrow(() -> new SetupException(
                        "apt's sources: found no Debian mirror, expected one there or --mirror URL"));
        return new Sites(main, site(targets, SUITE + "-security main .*").orElse(main + "-security"));
    }

    private static Optional<String> site(String targets, String pattern) {
        return targets.lines()
                .filter(line -> line.matches(pattern))
                .map(line -> line.split(" ", 3)[2])
                .findFirst();
    }
}
