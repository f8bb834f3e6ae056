package dev.pagetwin.checker.kernel.fetch;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.host.SetupException;
import dev.pagetwin.checker.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs apt with a private configuration for one suite and architecture. It installs nothing and uses none of the host's
 * apt state except the proxy settings.
 */
final class Apt {
    private static final Duration LIMIT = Duration.ofMinutes(15);
    private static final Pattern PLANNED = Pattern.compile("^Inst (\\S+) .*?\\((\\S+) .*$");
    private static final Pattern DEPENDENCY = Pattern.compile("(\\S+)(?: \\(= ([^)]+)\\))?.*");

    private final Path directory;
    private final Suite suite;
    private final String architecture;
    private final Mirror mirror;
    private final Consumer<String> doing;
    private boolean updated;

    /** Reports progress to {@code doing}, because downloads can take minutes. */
    Apt(Path directory, Suite suite, String architecture, Mirror mirror, Consumer<String> doing) {
        this.directory = directory;
        this.suite = suite;
        this.architecture = architecture;
        this.mirror = mirror;
        this.doing = doing;
    }

    Suite suite() {
        return suite;
    }

    /** A package version available from apt. */
    record Wanted(String name, String version) {
        String exact() {
            return name + "=" + version;
        }
    }

    static boolean available() {
        return HostPackages.missing(List.of("apt-get", "apt-cache", "apt-config", "dpkg", "dpkg-deb"))
                .isEmpty();
    }

    /** Throws {@link SetupException} if the host lacks apt or dpkg. */
    static void check() {
        if (!available()) {
            throw new SetupException("found no apt to fetch Debian's packages with; "
                    + "test your own kernel with check --linux TREE or check --kernel IMAGE");
        }
    }

    /** The host's dpkg architecture name. */
    static String host(Path scratch) {
        Subprocess.Result result = new Subprocess("dpkg", "--print-architecture").run(scratch, Duration.ofMinutes(1));
        if (!result.succeeded()) {
            throw new SetupException("dpkg --print-architecture: " + result.errorLine());
        }
        return result.out().strip();
    }

    /** Fetches the package lists once. apt verifies their signatures. */
    void update() {
        if (updated) {
            return;
        }
        doing.accept("fetching what " + suite.word() + " has");
        configure();
        Subprocess.Result result = apt("apt-get", "-q", "update", "--error-on=any");
        if (!result.succeeded()) {
            String hint = result.errorLine().contains("is expired") ? "; use --allow-expired to accept it" : "";
            throw new SetupException(suite.word() + " at "
                    + mirror.sites(shared()).main() + ": cannot be fetched, " + result.errorLine() + hint);
        }
        updated = true;
    }

    private void configure() {
        try {
            for (String one : List.of(
                    "etc/apt.conf.d",
                    "etc/preferences.d",
                    "etc/sources.list.d",
                    "etc/trusted.gpg.d",
                    "state/lists/partial",
                    "cache/archives/partial",
                    "log")) {
                Files.createDirectories(directory.resolve(one));
            }
            Files.write(directory.resolve("status"), new byte[0]);
            Files.write(
                    directory.resolve("etc/sources.list"),
                    suite.lines(mirror.sites(shared()), keyring(), architecture));
            Files.write(directory.resolve("apt.conf"), settings());
        } catch (IOException e) {
            throw Directories.failed(directory, e);
        }
    }

    /** What is fetched once for all suites. */
    private Path shared() {
        return directory.resolveSibling("shared");
    }

    /** Bookworm's keys sign all that we fetch. Ubuntu 22.04 lacks them, but can verify bullseye, which has them. */
    private Path keyring() throws IOException {
        Path host = mirror.keys(shared());
        if (suite == Suite.BULLSEYE
                || Files.readString(host, StandardCharsets.ISO_8859_1).contains(Suite.BOOKWORM.word())) {
            return host;
        }
        Path newer = shared().resolve("newer-keys");
        if (!Files.exists(newer)) {
            new Apt(directory.resolveSibling("keys"), Suite.BULLSEYE, architecture, mirror, doing)
                    .install(
                            List.of(Mirror.KEYRING_PACKAGE),
                            newer,
                            shared(),
                            (root, to) -> Files.copy(Path.of(root + "/" + Mirror.KEYRING), to.resolve("keys.gpg")));
        }
        return newer.resolve("keys.gpg");
    }

    private List<String> settings() {
        List<String> lines = new ArrayList<>(List.of(
                "APT::Architecture \"" + architecture + "\";",
                "APT::Architectures { \"" + architecture + "\"; };",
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
        if (mirror.expired()) {
            lines.add("Acquire::Check-Valid-Until \"false\";");
        }
        lines.addAll(proxies());
        return lines;
    }

    private List<String> proxies() {
        Subprocess.Result result =
                new Subprocess("apt-config", "dump").run(directory.resolve("log"), Duration.ofMinutes(1));
        return result.out()
                .lines()
                .filter(line -> line.matches("(?i)Acquire::https?::Proxy.*"))
                .toList();
    }

    private Subprocess.Result apt(String... command) {
        return new Subprocess(command)
                .with("APT_CONFIG", directory.resolve("apt.conf").toString())
                .run(directory.resolve("log"), LIMIT);
    }

    /** These packages and their transitive dependencies. */
    List<Wanted> closure(List<String> names) {
        update();
        List<String> command = new ArrayList<>(List.of("apt-get", "-q", "-s", "--no-install-recommends", "install"));
        command.addAll(names);
        Subprocess.Result result = apt(command.toArray(String[]::new));
        if (!result.succeeded()) {
            throw new SetupException(suite.word() + ": " + result.errorLine());
        }
        List<Wanted> wanted = new ArrayList<>();
        for (String line : result.out().lines().toList()) {
            Matcher matcher = PLANNED.matcher(line);
            if (matcher.matches()) {
                wanted.add(new Wanted(group(matcher, 1), group(matcher, 2)));
            }
        }
        return wanted;
    }

    /** Every version of the packages whose names match. A suite may keep several of a source tree. */
    List<Wanted> named(Pattern names) {
        update();
        List<String> command = new ArrayList<>(List.of("apt-cache", "show"));
        int withoutNames = command.size();
        apt("apt-cache", "pkgnames", "linux-")
                .out()
                .lines()
                .filter(name -> names.matcher(name).matches())
                .forEach(command::add);
        List<Wanted> found = new ArrayList<>();
        if (command.size() > withoutNames) {
            String name = "";
            for (String line : apt(command.toArray(String[]::new)).out().lines().toList()) {
                if (line.startsWith("Package: ")) {
                    name = line.substring("Package: ".length());
                } else if (line.startsWith("Version: ")) {
                    found.add(new Wanted(name, line.substring("Version: ".length())));
                }
            }
        }
        return found;
    }

    /** A package and its dependencies, filtered by name; empty if the package is unknown. */
    List<Wanted> following(String name, Pattern names) {
        update();
        List<Wanted> found = new ArrayList<>();
        Set<String> seen = new LinkedHashSet<>(Set.of(name));
        Deque<String> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            String next = open.removeFirst();
            Map<String, String> fields = fields(next);
            String version = fields.get("Version");
            if (version == null) {
                continue;
            }
            if (names.matcher(next).matches()) {
                found.add(new Wanted(next, version));
            }
            Stream.of(fields.getOrDefault("Depends", "").split(",\\s*"))
                    .map(DEPENDENCY::matcher)
                    .filter(Matcher::matches)
                    .map(matcher -> group(matcher, 1))
                    .filter(one -> one.startsWith("linux-") && seen.add(one))
                    .forEach(open::addLast);
        }
        return found;
    }

    /** The control fields of a package's newest version; empty if the package is unknown. */
    private Map<String, String> fields(String name) {
        Map<String, String> fields = new LinkedHashMap<>();
        for (String line : apt("apt-cache", "show", "--no-all-versions", name)
                .out()
                .lines()
                .toList()) {
            int colon = line.indexOf(": ");
            if (colon > 0 && !line.startsWith(" ")) {
                fields.putIfAbsent(line.substring(0, colon), line.substring(colon + 2));
            }
        }
        return fields;
    }

    /** The archive that has this exact version, such as {@code trixie-security}. */
    String archive(Wanted wanted) {
        for (String line :
                apt("apt-cache", "madison", wanted.name()).out().lines().toList()) {
            String[] columns = line.split("\\|");
            if (columns.length == 3 && columns[1].strip().equals(wanted.version())) {
                String[] words = columns[2].strip().split(" ");
                return words.length > 1 ? words[1].replaceFirst("/.*", "") : suite.word();
            }
        }
        return suite.word();
    }

    /** Fetches packages to a directory; apt compares each with the signed lists. */
    List<Path> download(List<Wanted> wanted, Path to) {
        List<String> command = new ArrayList<>(List.of("apt-get", "-q", "download"));
        wanted.forEach(one -> command.add(one.exact()));
        doing.accept("fetching " + wanted.get(0).name() + ", " + Directories.megabytes(size(command)));
        Subprocess.Result result = new Subprocess(command)
                .with("APT_CONFIG", directory.resolve("apt.conf").toString())
                .in(to)
                .run(directory.resolve("log"), LIMIT);
        List<Path> packages = Directories.files(to).stream()
                .filter(file -> Directories.name(file).endsWith(".deb"))
                .toList();
        if (!result.succeeded() || packages.size() < wanted.size()) {
            throw new SetupException(suite.word() + " at "
                    + mirror.sites(shared()).main() + ": cannot be fetched, " + result.errorLine());
        }
        return packages;
    }

    /** Fills a directory from unpacked packages. */
    @FunctionalInterface
    interface Installer {
        void install(Path unpacked, Path to) throws IOException;
    }

    /** Downloads packages with their dependencies, and replaces a directory with what the installer keeps of them. */
    FetchedPackages install(List<String> names, Path target, Path scratch, Installer installer) {
        List<Wanted> wanted = closure(names);
        // Progress names the first package.
        wanted.sort(Comparator.comparing(one -> !one.name().equals(names.get(0))));
        FetchedPackages[] fetched = new FetchedPackages[1];
        Directories.beside(scratch, work -> {
            List<Path> files = download(wanted, work);
            fetched[0] = FetchedPackages.of(names.get(0), wanted, files, suite.word());
            unpack(files, work.resolve("root"), scratch);
            Directories.whole(target, to -> {
                installer.install(work.resolve("root"), to);
                note(wanted, suite.word(), to.resolve("packages"));
            });
        });
        return fetched[0];
    }

    /** The download size in bytes. apt prints one line per file: URL, name, size and hash. */
    private long size(List<String> command) {
        List<String> asked = new ArrayList<>(command);
        asked.add("--print-uris");
        return apt(asked.toArray(String[]::new))
                .out()
                .lines()
                .map(line -> line.split(" "))
                .filter(words -> words.length > 2 && words[2].matches("\\d{1,18}"))
                .mapToLong(words -> Long.parseLong(words[2]))
                .sum();
    }

    /** Unpacks packages into one directory without installing them. */
    static void unpack(List<Path> packages, Path to, Path scratch) {
        for (Path one : packages) {
            Subprocess.Result result =
                    new Subprocess("dpkg-deb", "-x", one.toString(), to.toString()).run(scratch, Duration.ofMinutes(5));
            if (!result.succeeded()) {
                throw new SetupException(Directories.name(one) + ": cannot be unpacked, " + result.errorLine());
            }
        }
    }

    /** Writes a manifest, one line per package. */
    static void note(List<Wanted> packages, String archive, Path file) throws IOException {
        List<String> lines = packages.stream()
                .map(one -> one.name() + " " + one.version() + " " + archive)
                .toList();
        Files.write(file, lines, StandardCharsets.UTF_8);
    }

    private static String group(Matcher matcher, int index) {
        String text = matcher.group(index);
        return text == null ? "" : text;
    }
}
