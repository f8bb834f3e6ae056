package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Downloads and unpacks Debian packages of one suite and architecture, without installing them or needing root. */
final class Apt {
    private static final Comparator<Boolean> TRUE_FIRST = Comparator.reverseOrder();

    private final Path directory;
    private final Suite suite;
    private final AptCommands commands;
    private final Consumer<String> progress;

    Apt(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> progress) {
        this.directory = directory;
        this.suite = suite;
        this.progress = progress;
        this.commands = new AptCommands(directory, suite, architecture, mirror, progress);
    }

    record PackageVersion(String name, String version) {}

    record Fetched(String summary, int packages, long bytes) {}

    @FunctionalInterface
    interface FilePicker {
        /** @throws IOException if the package's files cannot be copied */
        void copyWantedFiles(Path unpacked, Path to) throws IOException;
    }

    static boolean isAvailable() {
        return HostPackages.missing(List.of("apt-get", "apt-cache", "apt-config", "dpkg", "dpkg-deb"))
                .isEmpty();
    }

    static void requireAvailable() {
        if (!isAvailable()) {
            throw new SetupException("found no apt to fetch Debian's packages with; "
                    + "test your own kernel with linux check --tree TREE or linux check --kernel IMAGE");
        }
    }

    static String hostArchitecture(Path scratch) {
        return new Subprocess("dpkg", "--print-architecture")
                .run(scratch, Duration.ofMinutes(1))
                .outputOrThrow("dpkg --print-architecture: ")
                .strip();
    }

    /** Replaces the directory {@code target} with the files that {@code picker} puts there. */
    Fetched fetchWithDependencies(List<String> names, Path target, FilePicker picker) {
        List<PackageVersion> wanted = new ArrayList<>(withDependencies(names));
        // Messages name the first package of the list.
        String mainName = names.get(0);
        wanted.sort(Comparator.comparing(candidate -> candidate.name().equals(mainName), TRUE_FIRST));
        return fetchExactly(wanted, target, picker);
    }

    /**
     * Downloads no dependencies. Messages name the first package.
     *
     * @throws SetupException if a package cannot be fetched or unpacked
     */
    Fetched fetchExactly(List<PackageVersion> wanted, Path target, FilePicker picker) {
        String firstName = wanted.get(0).name();
        List<String> versions = wanted.stream()
                .map(candidate -> candidate.name() + "=" + candidate.version())
                .toList();
        long bytes = AptOutput.totalBytes(commands.query("apt-get -q download --print-uris", versions));
        progress.accept("fetching " + firstName + ", " + Directories.megabytes(bytes));
        Directories.withTemporary(directory, work -> {
            Path unpacked = work.resolve("root");
            unpack(commands.download(versions, work), unpacked, /* scratch= */ directory);
            Directories.replaceAtomically(target, to -> picker.copyWantedFiles(unpacked, to));
        });
        return new Fetched(describe(wanted) + ", " + Directories.megabytes(bytes), wanted.size(), bytes);
    }

    private String describe(List<PackageVersion> packages) {
        PackageVersion first = packages.get(0);
        String more = packages.size() == 1 ? "" : " and " + (packages.size() - 1) + " more";
        String archivesByVersion = commands.query("apt-cache madison", List.of(first.name()));
        String archive = AptOutput.archiveName(archivesByVersion, first.version(), /* fallback= */ suite.word());
        return first.name() + " " + first.version() + more + " from " + archive;
    }

    static void unpack(List<Path> packages, Path to, Path scratch) {
        for (Path archive : packages) {
            new Subprocess("dpkg-deb", "-x", archive.toString(), to.toString())
                    .run(scratch, Duration.ofMinutes(5))
                    .outputOrThrow(Directories.name(archive) + ": cannot be unpacked, ");
        }
    }

    List<PackageVersion> withDependencies(List<String> names) {
        return AptOutput.packagesToInstall(commands.simulateInstall(names));
    }

    /** Every version of the matching {@code linux-*} packages; a suite may have several. */
    List<PackageVersion> kernelPackagesMatching(Pattern names) {
        Stream<String> kernelPackages =
                commands.query("apt-cache pkgnames linux-", List.of()).lines();
        List<String> matching = kernelPackages.filter(names.asMatchPredicate()).toList();
        return AptOutput.shownPackages(commands.query("apt-cache show", matching));
    }

    /**
     * The newest versions of {@code name} and its transitive {@code linux-*} dependencies that match; empty if unknown.
     */
    List<PackageVersion> withKernelDependencies(String name, Pattern wantedNames) {
        List<PackageVersion> found = new ArrayList<>();
        List<String> queue = new ArrayList<>(List.of(name));
        for (int i = 0; i < queue.size(); i++) {
            String description = commands.query("apt-cache show --no-all-versions", List.of(queue.get(i)));
            // The description is of the newest version of the package, and is empty if the package is unknown.
            List<PackageVersion> newest = AptOutput.shownPackages(description);
            if (!newest.isEmpty()) {
                found.add(newest.get(0));
            }
            for (String dependency : AptOutput.kernelDependencies(description)) {
                if (!queue.contains(dependency)) {
                    queue.add(dependency);
                }
            }
        }
        found.removeIf(candidate -> !wantedNames.matcher(candidate.name()).matches());
        return found;
    }

    private static final class AptOutput {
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
}
