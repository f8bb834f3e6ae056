package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.common.host.Sandbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Finds, fetches and tests gcc and binutils for arm64, and compiles pagetwin's own C programs.
 *
 * <p>A fetched compiler is a set of unpacked Debian packages. Each of its tools has a <em>launcher</em>, a small shell
 * script that runs the tool with the packages' own loader and libraries. So the tools work on any distribution.
 */
final class Compiler {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    /** gcc's options for an executable without a C library. */
    static final List<String> FREESTANDING_OPTIONS =
            List.of("-O2", "-static", "-nostdlib", "-ffreestanding", "-fno-stack-protector", "-mgeneral-regs-only");

    /**
     * A shell script that tries out each tool. It imitates the three later uses: building the kernel, building the
     * executor (the program that runs in the guest), and reading coverage. {@code $0} is the tools' prefix, {@code $1}
     * the kernel's flags, and {@code $2} the executor's options.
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

    private static final String TRIPLET = "aarch64-linux-gnu-";
    static final String PROGRAM = TRIPLET + "gcc";
    private static final List<String> BINUTILS =
            List.of("ar", "as", "ld", "nm", "objcopy", "objdump", "readelf", "strip", "addr2line");

    /** Directories in Debian's compiler packages that compiling C does not need. */
    private static final List<String> UNNEEDED_DIRECTORIES = List.of("usr/share", "usr/sbin", "usr/games");

    /** Matches the files of link-time optimisation, Python scripts, and the sanitizer libraries. */
    private static final String UNNEEDED_FILES = "lto1|.*-lto-dump.*|.*\\.pyc?|lib(asan|hwasan|lsan|tsan|ubsan)[._].*";

    private Compiler() {}

    /** The cross compilers on PATH, and on arm64 the native one. */
    static List<Path> onPath() {
        boolean arm64 = System.getProperty("os.arch", "").equals("aarch64");
        return HostPackages.findOnPath(arm64 ? List.of(PROGRAM, "gcc") : List.of(PROGRAM));
    }

    /** The cross compilers that need no download: the fetched one, or else those on PATH. */
    static List<Path> installed(KernelCache cache) {
        Path fetched = fetchedGccIn(cache.compilerDirectory());
        return Files.exists(fetched) ? List.of(fetched) : onPath();
    }

    /**
     * Returns the versions of a compiler and of its linker, in one line without paths.
     *
     * @throws SetupException if the compiler does not run
     */
    static String version(Path compiler, Path scratch) {
        StringJoiner versions = new StringJoiner(", ");
        // gcc runs twice: first it prints its own version, and then it makes the linker print its version.
        for (List<String> options :
                List.of(List.of("--version"), List.of("-nostdlib", "-o", "/dev/null", "-Wl,--version"))) {
            List<String> command = new ArrayList<>(List.of(compiler.toString()));
            command.addAll(options);
            String output = new Subprocess(command)
                    .run(scratch, TIMEOUT)
                    .outputOrThrow(compiler + ": does not tell its version, ");
            output.lines().findFirst().ifPresent(versions::add);
        }
        return versions.toString();
    }

    /** The gcc that {@link #fetch} leaves in a directory. */
    static Path fetchedGccIn(Path directory) {
        return directory.resolve("tools").resolve(PROGRAM);
    }

    /**
     * Runs {@link #TRIAL_SCRIPT} in the sandbox to test this gcc and the binutils beside it, and returns these tools.
     *
     * @throws SetupException if a tool fails
     */
    static Toolchain trial(Path gcc, Sandbox sandbox, Path scratch) {
        String prefix = gcc.toString().replaceFirst("gcc$", "");
        Directories.withTemporary(scratch, directory -> {
            List<String> command =
                    List.of("sh", "-ec", TRIAL_SCRIPT, prefix, Toolchain.FLAGS, String.join(" ", FREESTANDING_OPTIONS));
            new Subprocess(sandbox.writing(directory).wrap(command))
                    .inDirectory(directory)
                    .run(scratch, TIMEOUT)
                    .outputOrThrow(gcc + ": cannot build a kernel, ");
        });
        return new Toolchain(prefix, sandbox);
    }

    /**
     * Compiles and links a program in a temporary directory, so that no path of the host ends up in the binary.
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

    /** Downloads and unpacks Debian's cross compiler and its dependencies. */
    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.install(List.of("gcc-aarch64-linux-gnu"), directory, (unpacked, to) -> {
            Files.move(unpacked.resolve("usr"), to.resolve("usr"));
            pruneAndWrap(to);
        });
    }

    /** Deletes what compiling C does not need from the unpacked packages, and writes a launcher for each tool. */
    private static void pruneAndWrap(Path root) throws IOException {
        for (String directory : UNNEEDED_DIRECTORIES) {
            Directories.delete(root.resolve(directory));
        }
        for (Path file : Directories.filesBelow(root)) {
            if (Directories.name(file).matches(UNNEEDED_FILES)) {
                Files.delete(file);
            }
        }
        Path tools = Files.createDirectories(root.resolve("tools"));
        for (String tool : BINUTILS) {
            Path program = root.resolve("usr/bin/" + TRIPLET + tool);
            writeLauncher(root, program, /* options= */ "", tools.resolve(TRIPLET + tool));
        }
        // gcc itself starts cc1, collect2, as and ld, so these need launchers too. The launchers go into the directory
        // "start", and the option -B below makes gcc look there.
        Path start = Files.createDirectories(root.resolve("start"));
        for (Path file : Directories.filesBelow(root.resolve("usr"))) {
            String name = Directories.name(file).replace(TRIPLET, "");
            if (name.matches("cc1|collect2|as|ld")) {
                writeLauncher(root, file, /* options= */ "", start.resolve(name));
            }
        }
        writeLauncher(
                root,
                root.resolve("usr/bin/" + TRIPLET + "gcc"),
                " -B\"$root/start\" --sysroot=\"$root/start\"",
                fetchedGccIn(root));
    }

    /**
     * Writes the launcher of a program to the file {@code script}, in a subdirectory of {@code root}. The launcher sets
     * {@code $root} from its own path, so it still works if {@code root} is moved.
     *
     * @param options empty, or extra arguments for the program with a leading space
     */
    private static void writeLauncher(Path root, Path program, String options, Path script) throws IOException {
        BundledPrograms.writeScript(
                script,
                "root=\"${0%/*}/..\"",
                "loader=\"$root/" + root.relativize(new BundledPrograms(root).loader()) + "\"",
                "exec \"$loader\" --library-path \"${loader%/*}\" \"$root/" + root.relativize(program) + "\"" + options
                        + " \"$@\"");
    }
}
