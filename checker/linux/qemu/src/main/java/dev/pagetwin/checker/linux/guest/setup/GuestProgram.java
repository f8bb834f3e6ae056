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
 * Compiles and caches one of pagetwin's two C programs. The <em>executor</em> runs the tests inside the guest, and the
 * <em>plugin</em> is loaded into QEMU on the host. Each build has its own directory in the cache, whose name has hashes
 * of the sources, the options and the compiler's version.
 */
record GuestProgram(KernelCache cache, CSources sources, List<String> options) {
    /** The file in a build's directory that holds the compiler's version. */
    private static final String COMPILER_FILE = "compiler";

    /** A compiled program, and the version of the compiler that built it. */
    record Binary(Path file, String compiler) {}

    static GuestProgram executor(KernelCache cache) {
        return new GuestProgram(cache, CSources.EXECUTOR, Compiler.FREESTANDING_OPTIONS);
    }

    static GuestProgram plugin(KernelCache cache) {
        return new GuestProgram(cache, CSources.PLUGIN, List.of("-O2", "-shared", "-fPIC"));
    }

    /**
     * Returns the program as built by this host's preferred compiler, from the cache if possible. If no compiler is
     * installed, a cached build by any compiler will do.
     *
     * @param installed the compilers on this host, the preferred one first
     * @param working supplies a compiler that is known to work. It may have to test or download one, so it is called
     *     only if the first look into the cache finds nothing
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

    /** Returns the directory of a build by any compiler. The build's files must still match their checksums. */
    Optional<Path> anyCachedBuild() {
        String prefix = namePrefix();
        return Directories.subdirectories(cache.guestDirectory()).stream()
                .filter(directory -> Directories.name(directory).startsWith(prefix) && Checksums.intact(directory))
                .findFirst();
    }

    /**
     * Returns the directory of this compiler's build. Empty if there is no intact build, or the compiler does not run.
     */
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

    /**
     * Adds a build to the cache, and returns its directory.
     *
     * @param writer writes the compiled program to the path that it is given
     */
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

    /** The start of a build directory's name, which is the same for all compilers. */
    private String namePrefix() {
        return sources.program() + "-" + Digest.of(sources.files().toString(), options.toString()) + "-";
    }
}
