package dev.pagetwin.checker.linux.guest.setup;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.vm.CSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Compiles and caches one of pagetwin's two C programs: the executor, which runs in the guest, or the QEMU plugin. Each
 * build has a directory whose name is a hash of its sources, options and compiler.
 */
record GuestProgram(KernelCache cache, CSources sources, List<String> options) {
    private static final String COMPILER_FILE = "compiler";

    /** A compiled program, and the {@link Compiler#version} that made it. */
    record Binary(Path file, String compiler) {}

    static GuestProgram executor(KernelCache cache) {
        return new GuestProgram(cache, CSources.EXECUTOR, Compiler.FREESTANDING_OPTIONS);
    }

    static GuestProgram plugin(KernelCache cache) {
        return new GuestProgram(cache, CSources.PLUGIN, List.of("-O2", "-shared", "-fPIC"));
    }

    /**
     * Returns the program as this host's compiler makes it, from the cache if possible. A host without a compiler takes
     * any cached build.
     *
     * @param installed the compilers at hand, the preferred one first
     * @param working provides a compiler that works, which may take a trial or a download
     * @throws SetupException if there is no compiler, or it fails
     */
    Binary cachedOrCompiled(List<Path> installed, Supplier<Path> working) {
        Optional<Path> cached = installed.isEmpty() ? anyCachedBuild() : cachedBuildBy(installed.get(0));
        if (cached.isPresent()) {
            return binaryIn(cached.get());
        }
        Path compiler = working.get();
        return binaryIn(cachedBuildBy(compiler).orElseGet(() -> compile(compiler)));
    }

    /** Returns the directory of an intact build by any compiler. */
    Optional<Path> anyCachedBuild() {
        String prefix = namePrefix();
        return Directories.subdirectories(cache.guestDirectory()).stream()
                .filter(directory -> Directories.name(directory).startsWith(prefix) && Checksums.intact(directory))
                .findFirst();
    }

    private Optional<Path> cachedBuildBy(Path compiler) {
        try {
            return Optional.of(directoryFor(Compiler.version(compiler, cache.scratch())))
                    .filter(Checksums::intact);
        } catch (SetupException brokenCompiler) {
            return Optional.empty();
        }
    }

    private Path compile(Path compiler) {
        return store(
                Compiler.version(compiler, cache.scratch()),
                file -> Compiler.compile(compiler.toString(), options, sources.files(), file, cache.scratch()));
    }

    /** Caches the file that {@code writer} makes as the build of a compiler version, and returns its directory. */
    Path store(String compilerVersion, Consumer<Path> writer) {
        Path directory = directoryFor(compilerVersion);
        Directories.replaceAtomically(directory, staged -> {
            writer.accept(fileIn(staged));
            Files.writeString(staged.resolve(COMPILER_FILE), compilerVersion);
            Checksums.record(staged);
        });
        return directory;
    }

    private Binary binaryIn(Path directory) {
        return new Binary(fileIn(directory), Directories.readLatin1(directory.resolve(COMPILER_FILE)));
    }

    private Path fileIn(Path directory) {
        return directory.resolve(sources.program() + (sources == CSources.PLUGIN ? ".so" : ""));
    }

    private Path directoryFor(String compilerVersion) {
        return cache.guestDirectory().resolve(namePrefix() + Digest.of(compilerVersion));
    }

    private String namePrefix() {
        return sources.program() + "-" + Digest.of(sources.files().toString(), options.toString()) + "-";
    }
}
