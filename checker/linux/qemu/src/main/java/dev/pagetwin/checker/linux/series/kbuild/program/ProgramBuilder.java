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
 * Compiles a {@link UserProgram} for arm64, and packs it into a cpio archive for the guest (the virtual machine that
 * runs the kernel under test). There are three cases:
 *
 * <ul>
 *   <li>A binary is packed as it is, with the shared libraries that it needs.
 *   <li>A user's C files are copied to a work directory and compiled there.
 *   <li>A kernel selftest is compiled in a copy of the parts of the tree that selftests need.
 * </ul>
 *
 * <p>{@link ProgramCompiler} does the compiling. No built kernel is needed, so an error in the program shows before the
 * long kernel build.
 *
 * @param setup provides the cross-compiler, the libc and the cache
 * @param linux the kernel tree under test, or null if there is none
 * @param version the files in which the kernel, with or without the patch series, differs from that tree. They are read
 *     in place of the files on disk
 */
public record ProgramBuilder(Setup setup, @Nullable Path linux, Overlay version, Progress progress) {

    /**
     * Returns a cpio archive with the program, its libraries and its command line.
     *
     * @throws BadInput with the compiler's error, or if a file or a library is missing
     */
    public byte[] build(UserProgram program) {
        // If the host has mke2fs, the archive starts with the disk image for the program's working directory.
        Cpio archive = setup.newArchiveWithWorkDisk().directory("bin").directory("lib");
        String pathInGuest = "bin/" + Directories.name(program.file()).replaceFirst("\\.c$", "");
        try (BuildCache cache = new BuildCache(setup.cache().root())) {
            // Get a place for temporary directories, in the cache's TRASH area. The lease protects it from eviction.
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
     * Copies a guest's initramfs into the directory {@code to}, appends the archive of {@link #build}, and returns the
     * new file. Linux unpacks concatenated archives one after the other.
     *
     * @throws IOException if the file cannot be written
     */
    public static Path initramfs(VmConfig vm, byte[] archive, Path to) throws IOException {
        Path copy = Files.copy(vm.initramfs(), to.resolve("initramfs"));
        return Files.write(copy, archive, StandardOpenOption.APPEND);
    }
}
