package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.linux.guest.setup.Cpio;
import dev.pagetwin.checker.linux.guest.setup.Setup;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.series.kbuild.BuildCache;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compiles a {@link UserProgram}, and packs it into a cpio archive for the guest. No built kernel is needed, so an
 * error in the program shows before the long kernel build.
 */
public record ProgramBuilder(Setup setup, @Nullable Path linux, Overlay version, Progress progress) {

    /** @throws BadInput with the compiler's error, or if a file or a library is missing */
    public byte[] build(UserProgram program) {
        // If the host has mke2fs, the archive starts with the disk image for the program's working directory.
        Cpio archive = setup.newArchiveWithWorkDisk().directory("bin").directory("lib");
        String pathInGuest = "bin/" + Directories.name(program.file()).replaceFirst("\\.c$", "");
        try (BuildCache cache = new BuildCache(setup.cache().root())) {
            Path scratch = cache.lease(BuildCache.Kind.TRASH, "programs");
            boolean isSelftest = program.tree() != null;
            boolean needsCompiling = isSelftest || program.file().toString().endsWith(".c");
            if (needsCompiling) {
                ProgramCompiler compiler = new ProgramCompiler(setup, new TreeCopier(linux, version), progress);
                Directories.withTemporary(
                        scratch, work -> archive.file(pathInGuest, compiler.compile(program, cache, work)));
            } else {
                archive.file(pathInGuest, Files.readAllBytes(program.file()));
                new SharedLibraries(setup, program.file(), archive)
                        .addNeededBy(program.file().toRealPath());
            }
        } catch (IOException e) {
            throw new BadInput(program.file() + ": cannot be built, " + Output.reason(e));
        }
        // The guest reads its command from a file: the environment variables, the program and its arguments, each ended
        // by a NUL.
        List<String> words = new ArrayList<>(program.environment());
        words.add("/" + pathInGuest);
        words.addAll(program.arguments());
        String command = String.join("\0", words) + "\0";
        return archive.file(Protocol.COMMAND_FILE, command.getBytes(StandardCharsets.UTF_8))
                .end();
    }

    /**
     * Appends {@code archive} to a copy of the guest's initramfs. Linux unpacks concatenated archives one after the
     * other.
     *
     * @throws IOException if the file cannot be written
     */
    public static Path initramfs(VmConfig vm, byte[] archive, Path to) throws IOException {
        Path copy = Files.copy(vm.initramfs(), to.resolve("initramfs"));
        return Files.write(copy, archive, StandardOpenOption.APPEND);
    }

    /** Adds a binary's shared libraries to the guest's archive, from its directory or else from the downloaded libc. */
    private static final class SharedLibraries {
        /**
         * Matches readelf's {@code Shared library: [libc.so.6]} and {@code interpreter: /lib/ld-linux-aarch64.so.1]}.
         */
        private static final Pattern NEEDED_LIBRARY =
                Pattern.compile("(?:Shared library: \\[|interpreter: /lib/)([^]/]+)]");

        private final Setup setup;

        private final Path program;

        private final Cpio archive;

        private final Set<String> added = new HashSet<>();

        SharedLibraries(Setup setup, Path program, Cpio archive) {
            this.setup = setup;
            this.program = program;
            this.archive = archive;
        }

        void addNeededBy(Path object) throws IOException {
            // Print the dynamic section (-d) and the program headers (-l), in wide lines (-W).
            Subprocess.Result headers =
                    setup.toolchain().run(Directories.parent(object), "readelf", "-Wdl", object.toString());
            // readelf exits with 0 on a file that is cut short, so its messages must be checked too.
            if (!headers.succeeded() || headers.err().contains("Error:")) {
                throw new BadInput(object + ": is damaged, or no arm64 binary; " + headers.errorLine());
            }
            Matcher needed = NEEDED_LIBRARY.matcher(headers.out());
            while (needed.find()) {
                String name = String.valueOf(needed.group(1));
                if (added.add(name)) {
                    Path beside = program.resolveSibling(name);
                    Path library =
                            Files.exists(beside) ? beside : setup.libc().resolve("usr/lib/aarch64-linux-gnu/" + name);
                    if (!Files.exists(library)) {
                        throw new BadInput(
                                program + ": needs " + name + "; put it beside the program, or link statically");
                    }
                    archive.file("lib/" + name, Files.readAllBytes(library));
                    addNeededBy(library.toRealPath());
                }
            }
        }
    }
}
