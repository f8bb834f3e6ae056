package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The clang and lld that build a kernel. The other tools generate no code, so they come from GNU binutils.
 *
 * @param variable the value for kbuild's variable {@code LLVM}: {@code 1}, a version suffix, or an absolute directory
 */
public record Llvm(String variable, Path clang, Path lld) {
    /** Older binutils misread clang's DWARF 5. */
    public static final String FLAGS = "-gdwarf-4 -g1";

    /** {@code $0} is clang, and {@code $1} is lld. */
    private static final String TEST_SCRIPT = """
            echo 'void _start(void) { asm(".arch armv8.5-a+memtag; ldg x0, [x0]"); }' >trial.c
            "$0" --target=aarch64-linux-gnu -c trial.c
            "$1" trial.o
            """;

    /**
     * As kbuild does for {@code LLVM=value}: {@code 1}, a suffix such as {@code -19}, or a directory with a final
     * slash.
     *
     * @throws BadInput if the value has another form, or a tool is missing
     */
    public static Llvm find(String value) {
        if (value.endsWith("/")) {
            return inDirectory(value);
        }
        if (!value.matches("1|-[\\w.-]+")) {
            throw new BadInput(
                    "LLVM: found '" + value + "', expected 1, a suffix such as -19, or a directory that ends with /");
        }
        String suffix = value.equals("1") ? "" : value;
        Path clang = Subprocess.findOnPath("clang" + suffix);
        Path lld = Subprocess.findOnPath("ld.lld" + suffix);
        if (clang == null || lld == null) {
            List<String> missing = HostPackages.missing(List.of("clang" + suffix, "ld.lld" + suffix));
            throw new BadInput("LLVM=" + value + ": " + HostPackages.advice(missing)
                    + ", or name other tools with LLVM=-VERSION or LLVM=DIRECTORY/");
        }
        return new Llvm(value, clang, lld);
    }

    private static Llvm inDirectory(String value) {
        Path directory = Path.of(value).toAbsolutePath().normalize();
        if (!directory.toString().matches(Toolchain.KBUILD_PATH)) {
            throw new BadInput(
                    "LLVM=" + directory + "/: kbuild does not accept a space or special character in a path");
        }
        Llvm llvm = new Llvm(directory + "/", directory.resolve("clang"), directory.resolve("ld.lld"));
        for (Path tool : List.of(llvm.clang, llvm.lld)) {
            if (!Files.isExecutable(tool)) {
                throw new BadInput("LLVM=" + value + ": has no " + Directories.name(tool)
                        + "; give a directory with clang and ld.lld");
            }
        }
        return llvm;
    }

    /** @throws SetupException if clang or lld does not work in the toolchain's sandbox */
    Toolchain combinedWith(Toolchain gnu, Path scratch) {
        Sandbox sandbox = gnu.sandbox().withProgram(clang).withProgram(lld);
        Directories.withTemporary(scratch, directory -> {
            List<String> command = List.of("sh", "-ec", TEST_SCRIPT, clang.toString(), lld.toString());
            new Subprocess(sandbox.withWritable(directory).wrap(command))
                    .inDirectory(directory)
                    .run(scratch, Duration.ofMinutes(5))
                    .outputOrThrow("LLVM=" + variable + ": cannot build a kernel, ");
        });
        return new Toolchain(gnu.prefix(), sandbox, this);
    }

    String version(Path scratch) {
        return version(clang, scratch) + ", " + version(lld, scratch);
    }

    private static String version(Path tool, Path scratch) {
        String output = new Subprocess(tool.toString(), "--version")
                .run(scratch, Duration.ofMinutes(5))
                .outputOrThrow(tool + ": does not tell its version, ");
        return output.lines().findFirst().orElse("");
    }
}
