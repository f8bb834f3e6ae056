package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The compiler and binutils for arm64. They run in a sandbox, because the patch under test is not trusted.
 *
 * @param prefix kbuild's {@code CROSS_COMPILE}
 * @param llvm null to build kernels with gcc and ld
 */
public record Toolchain(
        String prefix, Sandbox sandbox, @Nullable Llvm llvm) {
    /** Coverage of source lines needs DWARF line tables that mark where each statement starts. */
    public static final String FLAGS = "-g1 -gstatement-frontiers -pipe";

    /** The paths that are safe for kbuild, which passes them to the shell without quotes. */
    public static final String KBUILD_PATH = "[\\p{L}\\w/.+@~-]+";

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    public Toolchain(String prefix, Sandbox sandbox) {
        this(prefix, sandbox, null);
    }

    public Toolchain withSandbox(Sandbox other) {
        return new Toolchain(prefix, other, llvm);
    }

    public String compiler() {
        return llvm == null ? prefix + "gcc" : llvm.clang().toString();
    }

    public String flags() {
        return llvm == null ? FLAGS : Llvm.FLAGS;
    }

    /** The caller selects {@link #compiler} itself. */
    public List<String> kbuildVariables() {
        if (llvm == null) {
            return List.of("CROSS_COMPILE=" + prefix);
        }
        // LLVM= makes kbuild take every tool from LLVM. Switch the host compiler and the binutils back to GNU's.
        List<String> variables = new ArrayList<>(List.of("LLVM=" + llvm.variable(), "HOSTCC=gcc"));
        for (String tool : List.of("ar", "nm", "objcopy", "objdump", "readelf", "strip")) {
            variables.add(tool.toUpperCase(Locale.ROOT) + "=" + prefix + tool);
        }
        return variables;
    }

    /** @throws SetupException if the tool cannot be started, times out, or is interrupted */
    public Subprocess.Result run(Path directory, String tool, String... arguments) {
        return new Subprocess(command(directory, tool, arguments))
                .inDirectory(directory)
                .run(temporaryDirectory(), TIMEOUT);
    }

    public List<String> command(Path directory, String tool, String... arguments) {
        return sandbox.withReadable(directory)
                .wrap(Stream.concat(Stream.of(prefix + tool), Stream.of(arguments))
                        .toList());
    }

    /** @throws SetupException if the compiler does not run */
    public String version() {
        if (llvm != null) {
            return llvm.version(temporaryDirectory());
        }
        return Compiler.version(Path.of(prefix + "gcc"), temporaryDirectory());
    }

    private static Path temporaryDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    }
}
