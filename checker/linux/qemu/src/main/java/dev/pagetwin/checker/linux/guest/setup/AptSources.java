package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Subprocess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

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

    /** Third parties reuse Debian's suite names, so the most reliable sign, an {@code -updates} suite, goes first. */
    private Optional<String> mainArchive() {
        Optional<String> debianUpdates = firstUrlMatching(SUITE + "-updates main .*");
        if (debianUpdates.isPresent()) {
            return debianUpdates;
        }
        // With a suite such as Ubuntu's noble-updates, any line that looks like Debian's belongs to a third party.
        boolean runsOtherDistribution = firstUrlMatching("\\S+-updates main .*").isPresent();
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
