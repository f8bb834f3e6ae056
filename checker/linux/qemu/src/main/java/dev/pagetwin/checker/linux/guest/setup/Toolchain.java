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
 * gcc and binutils for arm64, with the sandbox in which they run. They need one because the files that they read were
 * built from a patch, which is not trusted.
 *
 * @param prefix what precedes {@code gcc}, {@code ld} and the other tools in their paths: kbuild's
 *     {@code CROSS_COMPILE}
 * @param llvm the clang and lld that compile and link kernels; null if gcc and ld do
 */
public record Toolchain(
        String prefix, Sandbox sandbox, @Nullable Llvm llvm) {
    /** gcc's flags for every C file of a kernel. Coverage needs line tables with statement marks. */
    public static final String FLAGS = "-g1 -gstatement-frontiers -pipe";

    /** The paths that kbuild can pass on unquoted, as a regular expression. */
    public static final String KBUILD_PATH = "[\\p{L}\\w/.+@~-]+";

    private static final Duration LIMIT = Duration.ofMinutes(10);

    /** A toolchain that builds kernels with gcc. */
    public Toolchain(String prefix, Sandbox sandbox) {
        this(prefix, sandbox, null);
    }

    public Toolchain withSandbox(Sandbox other) {
        return new Toolchain(prefix, other, llvm);
    }

    /** The path of the kernel's compiler. */
    public String compiler() {
        return llvm == null ? prefix + "gcc" : llvm.clang().toString();
    }

    /** The compiler flags for every C file of a kernel. */
    public String flags() {
        return llvm == null ? FLAGS : Llvm.FLAGS;
    }

    /** The variables of make that select all tools but {@link #compiler}. */
    public List<String> kbuildVariables() {
        if (llvm == null) {
            return List.of("CROSS_COMPILE=" + prefix);
        }
        List<String> variables = new ArrayList<>(List.of("LLVM=" + llvm.variable(), "HOSTCC=gcc"));
        for (String tool : List.of("ar", "nm", "objcopy", "objdump", "readelf", "strip")) {
            variables.add(tool.toUpperCase(Locale.ROOT) + "=" + prefix + tool);
        }
        return variables;
    }

    /**
     * Runs a tool such as {@code nm} in a directory, which is all that it can read of the user's files.
     *
     * @throws SetupException if the tool cannot be started, or times out
     */
    public Subprocess.Result run(Path directory, String tool, String... arguments) {
        return new Subprocess(command(directory, tool, arguments))
                .inDirectory(directory)
                .run(temporaryDirectory(), LIMIT);
    }

    /** The command line of {@link #run}. */
    public List<String> command(Path directory, String tool, String... arguments) {
        return sandbox.reading(directory)
                .wrap(Stream.concat(Stream.of(prefix + tool), Stream.of(arguments))
                        .toList());
    }

    /**
     * Returns the versions of the kernel's compiler and linker, in one line without paths.
     *
     * @throws SetupException if the compiler does not run
     */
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
