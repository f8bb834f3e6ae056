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

/** Compiles the executor or the QEMU plugin, cached under hashes of the sources, options and compiler version. */
record GuestProgram(KernelCache cache, CSources sources, List<String> options) {
    private static final String COMPILER_FILE = "compiler";

    record Binary(Path file, String compiler) {}

    static GuestProgram executor(KernelCache cache) {
        return new GuestProgram(cache, CSources.EXECUTOR, Compiler.FREESTANDING_OPTIONS);
    }

    static GuestProgram plugin(KernelCache cache) {
        return new GuestProgram(cache, CSources.PLUGIN, List.of("-O2", "-shared", "-fPIC"));
    }

    /**
     * If no compiler is installed, a cached build by any compiler will do.
     *
     * @param installed the preferred compiler first
     * @param working may have to test or download a compiler, so it is called only if the cache has no build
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
