package dev.pagetwin.checker.linux.series.kbuild.program;

import dev.pagetwin.checker.common.host.Directories;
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
import java.util.List;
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
}
