package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A version of Debian's kernel, such as {@code 6.12}, {@code 6.12.43}, {@code newest} or {@code 6.12-16k}. */
record KernelVersion(String version, String pageSizeSuffix) {
    static final String EXPECTED = "expected newest or a number such as 6.12, 6.12.43 or 6.12-16k";

    private static final Pattern SYNTAX = Pattern.compile("(\\d+\\.\\d+(?:\\.\\d+)?|newest)(-16k|)");

    private static final Comparator<Apt.PackageVersion> BY_VERSION =
            (a, b) -> KernelCache.byVersion(upstreamVersion(a.version()), upstreamVersion(b.version()));

    static KernelVersion of(String asked) {
        Matcher matcher = SYNTAX.matcher(asked);
        if (!matcher.matches()) {
            throw new SetupException("kernel '" + asked + "': " + EXPECTED);
        }
        return new KernelVersion(String.valueOf(matcher.group(1)), String.valueOf(matcher.group(2)));
    }

    boolean isNewest() {
        return version.equals("newest");
    }

    Pattern imagePackageNames() {
        return Pattern.compile("linux-image-\\d.*" + flavour());
    }

    Pattern partPackageNames() {
        return Pattern.compile("linux-(image|binary|modules|base)-\\d.*" + flavour());
    }

    /** Debian's name for the smallest build of the kernel that has this page size. */
    private String flavour() {
        return pageSizeSuffix.isEmpty() ? "-cloud-arm64" : "-arm64-16k";
    }

    /** The likeliest suite comes first. */
    List<Suite> suites() {
        if (isInSeries("6.1")) {
            return List.of(Suite.BOOKWORM);
        }
        return isInSeries("6.12")
                ? List.of(Suite.TRIXIE, Suite.BOOKWORM_BACKPORTS)
                : List.of(Suite.TRIXIE_BACKPORTS, Suite.SID);
    }

    private boolean isInSeries(String series) {
        return (version + ".").startsWith(series + ".");
    }

    record Offer(Suite suite, Apt.PackageVersion offered) {}

    /**
     * The first suite that has this version wins, except for {@code newest}. Expired suites are logged and skipped.
     *
     * @throws SetupException if no valid suite has such a package, or a list cannot be fetched
     */
    Offer findNewestOffer(Function<Suite, List<Apt.PackageVersion>> packages, Consumer<String> log) {
        Map<Suite, SetupException> expired = new EnumMap<>(Suite.class);
        Offer best = null;
        for (Suite suite : suites()) {
            List<Apt.PackageVersion> listed;
            try {
                listed = packages.apply(suite);
            } catch (AptCommands.ExpiredList e) {
                expired.put(suite, e);
                continue;
            }
            Apt.PackageVersion candidate =
                    listed.stream().filter(this::covers).max(BY_VERSION).orElse(null);
            if (candidate != null && (best == null || BY_VERSION.compare(best.offered(), candidate) < 0)) {
                best = new Offer(suite, candidate);
            }
            if (best != null && !isNewest()) {
                break;
            }
        }
        if (best == null && !expired.isEmpty()) {
            throw expired.values().iterator().next();
        }
        if (best == null) {
            String searchedSuites = suites().stream().map(Suite::word).collect(Collectors.joining(", "));
            throw new SetupException(
                    "kernel " + version + pageSizeSuffix + ": found none in " + searchedSuites + ", " + EXPECTED);
        }
        for (Suite suite : expired.keySet()) {
            log.accept("kernel " + version + pageSizeSuffix + ": passing over " + suite.word()
                    + ", whose package list has expired; --allow-expired accepts it");
        }
        return best;
    }

    /** 6.12 covers 6.12.43, but not 6.120. */
    private boolean covers(Apt.PackageVersion candidate) {
        return isNewest() || (upstreamVersion(candidate.version()) + ".").startsWith(version + ".");
    }

    private static String upstreamVersion(String version) {
        return version.replaceFirst("[^\\d.].*", "");
    }

    /** The kernel's name in the cache. For {@code newest}, the package {@code 6.12.43-1} gives {@code 6.12}. */
    String name(String packageVersion) {
        return (isNewest() ? packageVersion.replaceFirst("^(\\d+\\.\\d+).*", "$1") : version) + pageSizeSuffix;
    }
}
