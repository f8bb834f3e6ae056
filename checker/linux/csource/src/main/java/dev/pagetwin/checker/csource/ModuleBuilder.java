package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.csource.wasm.WasmModule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds the user's C files, with coverage probes, and a {@link Shim} into a WebAssembly module. */
final class ModuleBuilder {
    private static final List<String> OPTIONS = List.of(
            "--target=wasm32",
            "-O2",
            "-mbulk-memory",
            "-std=gnu11",
            "-ffreestanding",
            "-nostdinc",
            "-fno-builtin",
            "-fno-strict-aliasing",
            "-fno-caret-diagnostics",
            "-Wno-everything");

    private final Clang clang;
    private final Shim shim;
    private final Path directory;
    private final UserSources sources;
    private final IncludeDirectory includeDirectory;
    private final SourceCoverage coverage;
    private final UserFileCompiler userFileCompiler;

    /** Tell where a failure happened. Each build replaces this object, but numbers the lines as before. */
    private LineProbes lineProbes = new LineProbes();

    ModuleBuilder(Clang clang, Shim shim, Path directory, UserSources sources, SourceCoverage coverage) {
        this.clang = clang;
        this.shim = shim;
        this.directory = directory;
        this.sources = sources;
        this.includeDirectory = sources.includeDirectory();
        this.coverage = coverage;
        this.userFileCompiler = new UserFileCompiler(clang, shim, directory, sources, coverage);
    }

    /** Only one thread at a time may call this. */
    WasmModule build(List<String> defines, boolean isFirstBuild) throws SourceException, IOException {
        List<String> options = new ArrayList<>(OPTIONS);
        options.addAll(shim.compilerOptions());
        options.addAll(defines);
        options.add("-I" + directory);
        lineProbes = new LineProbes();
        List<Path> objects = compileUserFiles(options, isFirstBuild);
        objects.addAll(compileSupportFiles(options));
        return new ModuleLinker(clang, shim, sources, userFileCompiler.wholeFileError())
                .link(objects, directory.resolve("code.wasm"), lineProbes);
    }

    String locationOfLineProbe(int number) {
        return lineProbes.locationOf(number);
    }

    /** The user's own error ends the build at once. A gap in the stubs is reported at the end, for all files. */
    private List<Path> compileUserFiles(List<String> options, boolean isFirstBuild)
            throws SourceException, IOException {
        List<Path> objects = new ArrayList<>();
        SourceException stubLimitError = null;
        for (Path file : sources.cFiles()) {
            Path object = directory.resolve(objects.size() + ".o");
            try {
                userFileCompiler.compile(file, options, lineProbes, object, isFirstBuild);
            } catch (SourceException e) {
                if (!e.isStubLimit()) {
                    throw e;
                }
                stubLimitError = e;
            }
            objects.add(object);
        }
        if (stubLimitError != null) {
            BuildProblems missing = userFileCompiler.findMissingNames(options);
            throw missing.isEmpty() ? stubLimitError : missing.toException();
        }
        return objects;
    }

    private List<Path> compileSupportFiles(List<String> commonOptions) throws SourceException, IOException {
        // lines.c can be generated only now that the number of probes is known.
        Files.writeString(includeDirectory.ownFile("lines.c"), lineProbes.runtimeSource(coverage.probeCount()));
        // Tell the shim's wrappers which of the user's functions exist.
        List<String> options = new ArrayList<>(commonOptions);
        options.addAll(Shim.macrosDescribing(sources.functionSignatures()));
        List<String> supportFiles = new ArrayList<>(shim.supportFiles());
        supportFiles.add("lines.c");
        List<Path> objects = new ArrayList<>();
        for (String name : supportFiles) {
            Path object = directory.resolve(name + ".o");
            clang.compile(includeDirectory.ownFile(name), options, /* probes= */ null, object);
            objects.add(object);
        }
        return objects;
    }
}
