package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Fetches Debian's gcc and binutils for arm64.
 *
 * <p>Launcher scripts run them with Debian's loader and libraries, so they work on any distribution:
 *
 * <pre>
 * usr/    the unpacked packages
 * tools/  the launchers that pagetwin calls, such as aarch64-linux-gnu-gcc
 * start/  the launchers that gcc calls: cc1, collect2, as and ld
 * </pre>
 */
final class FetchedCompiler {
    private static final List<String> BINUTILS =
            List.of("ar", "as", "ld", "nm", "objcopy", "objdump", "readelf", "strip", "addr2line");

    private static final List<String> UNNEEDED_DIRECTORIES = List.of("usr/share", "usr/sbin", "usr/games");

    private static final String UNNEEDED_FILES = "lto1|.*-lto-dump.*|.*\\.pyc?|lib(asan|hwasan|lsan|tsan|ubsan)[._].*";

    private FetchedCompiler() {}

    static Path gccIn(Path directory) {
        return directory.resolve("tools").resolve(Compiler.PROGRAM);
    }

    static Apt.Fetched fetch(Apt apt, Path directory) {
        return apt.fetchWithDependencies(List.of("gcc-aarch64-linux-gnu"), directory, (unpacked, to) -> {
            Files.move(unpacked.resolve("usr"), to.resolve("usr"));
            deleteUnneededFiles(to);
            writeLaunchers(to);
        });
    }

    private static void deleteUnneededFiles(Path root) throws IOException {
        for (String directory : UNNEEDED_DIRECTORIES) {
            Directories.delete(root.resolve(directory));
        }
        for (Path file : Directories.filesBelow(root)) {
            if (Directories.name(file).matches(UNNEEDED_FILES)) {
                Files.delete(file);
            }
        }
    }

    private static void writeLaunchers(Path root) throws IOException {
        Path tools = Files.createDirectories(root.resolve("tools"));
        for (String tool : BINUTILS) {
            Path program = root.resolve("usr/bin/" + Compiler.TRIPLET + tool);
            writeLauncher(root, program, /* options= */ "", tools.resolve(Compiler.TRIPLET + tool));
        }
        // The option -B below makes gcc look in "start" for the programs that it calls.
        Path start = Files.createDirectories(root.resolve("start"));
        for (Path file : Directories.filesBelow(root.resolve("usr"))) {
            String name = Directories.name(file).replace(Compiler.TRIPLET, "");
            if (name.matches("cc1|collect2|as|ld")) {
                writeLauncher(root, file, /* options= */ "", start.resolve(name));
            }
        }
        writeLauncher(
                root,
                root.resolve("usr/bin/" + Compiler.TRIPLET + "gcc"),
                " -B\"$root/start\" --sysroot=\"$root/start\"",
                gccIn(root));
    }

    /**
     * The launcher finds {@code root} from its own path, so that can move. {@code options} is empty or starts with a
     * space.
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
