package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Finds and tests gcc and binutils for arm64, and compiles pagetwin's own C programs. */
final class Compiler {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    static final List<String> FREESTANDING_OPTIONS =
            List.of("-O2", "-static", "-nostdlib", "-ffreestanding", "-fno-stack-protector", "-mgeneral-regs-only");

    /**
     * Imitates the three later uses: building the kernel, building the executor, and reading coverage. {@code $0} is
     * the tools' prefix, {@code $1} the kernel's flags, and {@code $2} the executor's options.
     */
    private static final String TRIAL_SCRIPT = """
            echo 'void _start(void) { asm(".arch armv8.5-a+memtag; ldg x0, [x0]"); }' >trial.c
            echo nop >other.S
            "$0"gcc $2 -o executor trial.c
            "$0"gcc -O2 $1 -c trial.c
            "$0"gcc -g -pipe -c other.S
            "$0"ar crT all.a trial.o other.o
            "$0"ld -o vmlinux --whole-archive all.a
            "$0"objcopy -O binary vmlinux Image
            "$0"strip executor
            "$0"objdump -h vmlinux >sections
            "$0"nm vmlinux | grep -q _start
            "$0"addr2line -e vmlinux 0 >line
            "$0"readelf -W --debug-dump=decodedline vmlinux | grep -q trial.c
            """;

    static final String TRIPLET = "aarch64-linux-gnu-";

    static final String PROGRAM = TRIPLET + "gcc";

    private Compiler() {}

    static List<Path> onPath() {
        boolean arm64 = System.getProperty("os.arch", "").equals("aarch64");
        return HostPackages.findOnPath(arm64 ? List.of(PROGRAM, "gcc") : List.of(PROGRAM));
    }

    static List<Path> installed(KernelCache cache) {
        Path fetched = FetchedCompiler.gccIn(cache.compilerDirectory());
        return Files.exists(fetched) ? List.of(fetched) : onPath();
    }

    /**
     * Returns the versions of a compiler and of its linker, in one line without paths.
     *
     * @throws SetupException if the compiler does not run
     */
    static String version(Path compiler, Path scratch) {
        String ofCompiler = askForVersion(compiler, List.of("--version"), scratch);
        String ofLinker = askForVersion(compiler, List.of("-nostdlib", "-o", "/dev/null", "-Wl,--version"), scratch);
        StringJoiner versions = new StringJoiner(", ");
        ofCompiler.lines().findFirst().ifPresent(versions::add);
        ofLinker.lines().findFirst().ifPresent(versions::add);
        return versions.toString();
    }

    private static String askForVersion(Path compiler, List<String> options, Path scratch) {
        List<String> command = new ArrayList<>(List.of(compiler.toString()));
        command.addAll(options);
        return new Subprocess(command).run(scratch, TIMEOUT).outputOrThrow(compiler + ": does not tell its version, ");
    }

    /** @throws SetupException if a tool fails */
    static Toolchain trial(Path gcc, Sandbox sandbox, Path scratch) {
        String prefix = gcc.toString().replaceFirst("gcc$", "");
        Directories.withTemporary(scratch, directory -> {
            List<String> command =
                    List.of("sh", "-ec", TRIAL_SCRIPT, prefix, Toolchain.FLAGS, String.join(" ", FREESTANDING_OPTIONS));
            new Subprocess(sandbox.withWritable(directory).wrap(command))
                    .inDirectory(directory)
                    .run(scratch, TIMEOUT)
                    .outputOrThrow(gcc + ": cannot build a kernel, ");
        });
        return new Toolchain(prefix, sandbox);
    }

    /**
     * Works in a temporary directory, so that no path of the host ends up in the binary.
     *
     * @param sources the text of each file, by name
     * @throws SetupException with the compiler's first error
     */
    static void compile(String compiler, List<String> options, Map<String, String> sources, Path output, Path scratch) {
        Directories.withTemporary(scratch, directory -> {
            List<String> command = new ArrayList<>(List.of(compiler, "-o", "output"));
            command.addAll(options);
            for (Map.Entry<String, String> source : sources.entrySet()) {
                Files.writeString(directory.resolve(source.getKey()), source.getValue());
                if (source.getKey().endsWith(".c")) {
                    command.add(source.getKey());
                }
            }
            new Subprocess(command)
                    .withEnvironment("TMPDIR", directory.toString())
                    .inDirectory(directory)
                    .run(scratch, TIMEOUT)
                    .outputOrThrow(output + ": cannot be compiled by " + compiler + ", ");
            Files.createDirectories(Directories.parent(output));
            Files.move(directory.resolve("output"), output, StandardCopyOption.ATOMIC_MOVE);
        });
    }
}
