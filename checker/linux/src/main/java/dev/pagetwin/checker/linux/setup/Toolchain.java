package dev.pagetwin.checker.linux.setup;

import dev.pagetwin.checker.common.host.Sandbox;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * gcc and binutils for arm64, with a sandbox in which they run. What a series has built is untrusted input to them.
 *
 * @param prefix what precedes {@code gcc}, {@code ld} and the other tools in their paths: kbuild's {@code CROSS_COMPILE}
 */
public record Toolchain(String prefix, Sandbox sandbox) {
    /** What every C file of a kernel is compiled with. Coverage needs line tables with statement marks. */
    public static final String FLAGS = "-g1 -gstatement-frontiers -pipe";

    private static final Duration LIMIT = Duration.ofMinutes(10);

    /**
     * Runs a tool such as {@code nm} in a directory, which is all that it can read of the user's files.
     *
     * @throws SetupException if the tool cannot be started, or times out
     */
    public Subprocess.Result run(Path directory, String tool, String... arguments) {
        return new Subprocess(command(directory, tool, arguments)).in(directory).run(temporaryDirectory(), LIMIT);
    }

    /** The command line of {@link #run}. */
    public List<String> command(Path directory, String tool, String... arguments) {
        return sandbox.reading(directory)
                .wrap(Stream.concat(Stream.of(prefix + tool), Stream.of(arguments))
                        .toList());
    }

    /**
     * Returns the versions of gcc and of its linker, in one line without paths.
     *
     * @throws SetupException if gcc does not run
     */
    public String version() {
        return Compiler.version(Path.of(prefix + "gcc"), temporaryDirectory());
    }

    private static Path temporaryDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    }
}
