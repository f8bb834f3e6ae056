package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.csource.wasm.WasmModule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compiles the user's kernel C files into a WebAssembly module, which pagetwin can run without a kernel. A {@link Shim}
 * stands in for the rest of the kernel. It has a <em>stub header</em>, which imitates the kernel's API, and a few C
 * files. The build has three stages:
 *
 * <ol>
 *   <li>Each kernel header that is missing from the {@link IncludeDirectory} is replaced with the stub header.
 *   <li>Each file gets <em>probes</em>, which are calls that record that a block or a line has run, and is compiled. If
 *       the whole file does not compile, an <em>excerpt</em> is tried. The excerpt has only the functions that are
 *       called from outside the file, and what they use. For example, {@code kernel/mte.c} needs an excerpt, because
 *       the stubs do not support its code for system registers and ptrace.
 *   <li>The shim's own C files are compiled, and {@link ModuleLinker} links all objects.
 * </ol>
 *
 * <p>A <em>stub limit</em> is an error that arises because the stubs lack something, and is not the user's fault. The
 * build then fails with one message that lists all {@link MissingNames}.
 */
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

    /** The compiler options that catch shifts which overflow wasm32's 32-bit long, and NULL dereferences. */
    private static final List<String> CHECK_OPTIONS =
            List.of("-Werror=shift-count-overflow", "-fsanitize=null", "-fno-sanitize-recover=null");

    private final Clang clang;
    private final Shim shim;
    private final Path directory;
    private final UserSources sources;
    private final IncludeDirectory includeDirectory;
    private final SourceCoverage coverage;

    /** For each file, the text that was last compiled: the whole file, or its excerpt. */
    private final Map<Path, String> compiledTexts = new HashMap<>();

    /** The error that made an excerpt necessary, or null if all files have compiled as a whole. */
    private @Nullable SourceException wholeFileError;

    /**
     * The probes for single lines, which tell where a failure happened. (The probes for blocks belong to
     * {@link #coverage}.) Each build replaces this object, but gives each line the same number as before.
     */
    private LineProbes lineProbes = new LineProbes();

    ModuleBuilder(Clang clang, Shim shim, Path directory, UserSources sources, SourceCoverage coverage) {
        this.clang = clang;
        this.shim = shim;
        this.directory = directory;
        this.sources = sources;
        this.includeDirectory = sources.includeDirectory();
        this.coverage = coverage;
    }

    /**
     * Compiles and links the files. Only one thread at a time may call this method.
     *
     * @param defines the compiler's {@code -D} options. The same files may be built again with other defines
     * @param isFirstBuild whether the files are being built for the first time
     */
    WasmModule build(List<String> defines, boolean isFirstBuild) throws SourceException, IOException {
        List<String> options = new ArrayList<>(OPTIONS);
        options.addAll(shim.compilerOptions());
        options.addAll(defines);
        options.add("-I" + directory);
        lineProbes = new LineProbes();
        List<Path> objects = compileUserFiles(options, isFirstBuild);
        objects.addAll(compileSupportFiles(options));
        return new ModuleLinker(clang, shim, sources, wholeFileError)
                .link(objects, directory.resolve("code.wasm"), lineProbes);
    }

    /** The location of a line probe, such as {@code mteswap.c:57}. */
    String locationOfLineProbe(int number) {
        return lineProbes.locationOf(number);
    }

    /** Returns the object files. */
    private List<Path> compileUserFiles(List<String> options, boolean isFirstBuild)
            throws SourceException, IOException {
        List<Path> objects = new ArrayList<>();
        SourceException stubLimitError = null;
        for (Path file : sources.cFiles()) {
            Path object = directory.resolve(objects.size() + ".o");
            try {
                compile(file, options, object, isFirstBuild);
            } catch (SourceException e) {
                if (!e.isStubLimit()) {
                    throw e;
                }
                stubLimitError = e; // go on, so that the error can list the missing names of all files
            }
            objects.add(object);
        }
        if (stubLimitError != null) {
            MissingNames missing = findMissingNames(options);
            throw missing.isEmpty() ? stubLimitError : missing.toException();
        }
        return objects;
    }

    /** Compiles a whole file or, if that fails, only its functions that are called from outside. */
    private void compile(Path file, List<String> options, Path object, boolean isFirstBuild)
            throws SourceException, IOException {
        List<String> arguments = argumentsFor(file, options);
        String source = CFile.textOf(file);
        // Repeat until nothing is missing, because a header may include further missing headers.
        boolean addedHeaders;
        do {
            addedHeaders = redirectMissingHeaders(file, options);
        } while (addedHeaders);
        // The user may be testing a patch to these files. definitions() has the macros and globals that it changes.
        boolean patchChangesDefinitions = !coverage.definitions().isEmpty();
        if (isFirstBuild && patchChangesDefinitions) {
            // To report on a changed macro, the coverage report must know which macro definitions are active.
            coverage.definitions().addActiveMacros(clang.preprocess(file, arguments, directory));
        }
        try {
            compileText(file, source, arguments, object);
        } catch (SourceException failure) {
            compileExcerpt(file, source, arguments, object, failure);
        }
    }

    /** The compiler's arguments for one of the user's files. */
    private static List<String> argumentsFor(Path file, List<String> options) {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECK_OPTIONS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        return arguments;
    }

    /** Redirects each missing header to the stub header. Returns whether any was missing. */
    private boolean redirectMissingHeaders(Path file, List<String> options) throws SourceException, IOException {
        boolean addedHeader = false;
        for (String header : clang.missingHeaders(file, options, directory)) {
            addedHeader |= includeDirectory.redirectToStubs(header);
        }
        return addedHeader;
    }

    /** Compiles the excerpt of a file, after the whole file has failed to compile. */
    private void compileExcerpt(Path file, String source, List<String> arguments, Path object, SourceException failure)
            throws SourceException, IOException {
        SourceException fileError = markIfStubLimit(failure, file, source);
        Set<String> called = sources.calledFromOutside(file);
        if (called.isEmpty()) {
            throw fileError;
        }
        wholeFileError = fileError;
        try {
            compileText(file, sources.parsed(file).excerptWith(called), arguments, object);
        } catch (SourceException excerptFailure) {
            // If the whole file failed because of the user's mistake, report that mistake. If it failed because the
            // stubs lack something, report the excerpt's error instead, which is about the code that we really need.
            throw fileError.isStubLimit() ? markIfStubLimit(excerptFailure, file, source) : fileError;
        }
        coverage.addBuildNote(file.getFileName() + " does not compile as a whole, so only its hooks were built");
    }

    /** Marks a compiler error as a limit of pagetwin, if it comes from something that the stubs lack. */
    private SourceException markIfStubLimit(SourceException failure, Path file, String source) throws IOException {
        return StubLimits.markIfStubLimit(failure, file.toString(), source, includeDirectory.stubHeaderText());
    }

    /** Adds coverage probes to {@code source}, which is the text of {@code file} or an excerpt, and compiles it. */
    private void compileText(Path file, String source, List<String> options, Path object)
            throws SourceException, IOException {
        compiledTexts.put(file, source);
        Path instrumented = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, source));
        if (shim != Shim.ADI) {
            clang.compile(instrumented, file, options, lineProbes, object);
            return;
        }
        // The shim ADI is for SPARC's tag code. WebAssembly cannot run its inline assembly, so compile to LLVM IR
        // first, and replace the assembly with calls.
        Path ir = directory.resolve("text.ll");
        clang.compileToIr(instrumented, options, ir);
        Files.writeString(ir, AsmCalls.rewrite(CFile.textOf(ir)));
        clang.compile(
                ir,
                file,
                List.of("--target=wasm32", "-O2", "-mbulk-memory", "-Wno-override-module"),
                lineProbes,
                object);
    }

    /** Compiles the shim's files and the C code behind the probes, {@code lines.c}. Returns the object files. */
    private List<Path> compileSupportFiles(List<String> commonOptions) throws SourceException, IOException {
        // lines.c can be generated only now that the number of probes is known.
        Files.writeString(includeDirectory.ownFile("lines.c"), lineProbes.runtimeSource(coverage.probeCount()));
        // The shim's files have wrappers that call the user's functions. Tell them which functions exist.
        List<String> options = new ArrayList<>(commonOptions);
        options.addAll(Shim.defines(sources.functionSignatures()));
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

    private MissingNames findMissingNames(List<String> options) throws IOException {
        MissingNameSearch search = new MissingNameSearch(clang, shim, directory, sources);
        for (Path file : sources.cFiles()) {
            String text = compiledTexts.getOrDefault(file, "");
            Path instrumented = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, text));
            search.searchFile(file, text, instrumented, argumentsFor(file, options));
        }
        return search.missingNames();
    }
}
