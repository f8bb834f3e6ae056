package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.linux.guest.setup.Apt.PackageVersion;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

final class AptOutput {
    private static final String SHOWN_PACKAGE = "(?s)^Package: (\\S+).*?^Version: (\\S+)";

    private static final String INSTALLED_PACKAGE = "^Inst (\\S+) .*?\\((\\S+) ";

    private AptOutput() {}

    /** The packages in the output of {@code apt-cache show}. */
    static List<PackageVersion> shownPackages(String output) {
        return packagesIn(output, SHOWN_PACKAGE);
    }

    /** The packages in the output of {@code apt-get -s install}, which simulates an install. */
    static List<PackageVersion> packagesToInstall(String output) {
        return packagesIn(output, INSTALLED_PACKAGE);
    }

    private static List<PackageVersion> packagesIn(String output, String pattern) {
        return Pattern.compile(pattern, Pattern.MULTILINE)
                .matcher(output)
                .results()
                .map(match -> new PackageVersion(String.valueOf(match.group(1)), String.valueOf(match.group(2))))
                .toList();
    }

    static List<String> kernelDependencies(String description) {
        return description
                .lines()
                .filter(line -> line.startsWith("Depends: "))
                .flatMap(line -> Stream.of(line.split("[:,] ")))
                .map(dependency -> dependency.split(" ")[0])
                .filter(dependency -> dependency.startsWith("linux-"))
                .toList();
    }

    /** Parses {@code apt-cache madison}, whose lines are {@code NAME | VERSION | URL ARCHIVE/COMPONENT ...}. */
    static String archiveName(String output, String version, String fallback) {
        for (String line : output.split("\n")) {
            String[] columns = line.split("\\|");
            if (columns.length == 3 && columns[1].strip().equals(version)) {
                String[] words = columns[2].strip().split(" ");
                return words.length > 1 ? words[1].replaceFirst("/.*", "") : fallback;
            }
        }
        return fallback;
    }

    /** The total size in the output of {@code apt-get --print-uris}, whose lines are {@code URL NAME SIZE HASH}. */
    static long totalBytes(String output) {
        return output.lines()
                .map(line -> line.split(" "))
                .filter(words -> words.length > 2 && words[2].matches("\\d{1,18}"))
                .mapToLong(words -> Long.parseLong(words[2]))
                .sum();
    }
}
