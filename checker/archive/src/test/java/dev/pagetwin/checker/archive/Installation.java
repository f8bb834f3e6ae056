package dev.pagetwin.checker.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import java.nio.file.Path;
import java.time.Duration;

/** The release archive as a user would run it: from a path with a space, through a link, with an empty home. */
public final class Installation {
    public static final String VERSION = System.getProperty("pagetwin.version");
    private static final Path ARCHIVE =
            Path.of(System.getProperty("pagetwin.root"), "checker/archive/target/pagetwin-" + VERSION + ".tar.gz");

    private final Path root;

    /** Unpacks the archive below a directory, whose {@code bin} gets the link and comes first on PATH. */
    public Installation(Path root) {
        this.root = root;
        sh(0, """
                mkdir -p bin home 'my tools'
                tar -xf "$ARCHIVE" -C 'my tools'
                ln -s "$INSTALLED/bin/pagetwin" bin
                """);
    }

    /** The top of the unpacked archive, which scripts have in {@code $INSTALLED}. */
    public Path directory() {
        return root.resolve("my tools/pagetwin-" + VERSION);
    }

    /** Runs a script in the root directory, and returns its standard output. */
    public String sh(int expectedCode, String script) {
        Subprocess.Result result = new Subprocess("bash", "-ec", script)
                .inDirectory(root)
                .withEnvironment("ARCHIVE", ARCHIVE.toString())
                .withEnvironment("INSTALLED", directory().toString())
                .withEnvironment("PATH", root.resolve("bin") + ":" + System.getenv("PATH"))
                .withEnvironment("HOME", root.resolve("home").toString())
                .withEnvironment("JAVA_HOME", System.getProperty("java.home"))
                .withEnvironment("PAGETWIN_KERNEL_CACHE", root.resolve("cache").toString())
                .run(root, Duration.ofMinutes(10));
        assertThat(result.code()).as("%s", result).isEqualTo(expectedCode);
        return result.out();
    }

    /** Asserts that the Maven repository has these files of an artifact, each with its checksum. */
    public void assertPublished(String artifact, String... suffixes) {
        Path directory = directory().resolve("repository/dev/pagetwin/" + artifact + "/" + VERSION);
        for (String suffix : suffixes) {
            String name = artifact + "-" + VERSION + suffix;
            assertThat(directory.resolve(name))
                    .hasDigest(
                            "SHA-1",
                            Directories.readLatin1(directory.resolve(name + ".sha1"))
                                    .strip());
        }
    }
}
