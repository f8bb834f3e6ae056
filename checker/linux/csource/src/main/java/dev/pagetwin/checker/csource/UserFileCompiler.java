package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.AsmCalls;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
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
 * Compiles the user's kernel C files to WebAssembly object files, one at a time. There is no kernel around them. A
 * {@link Shim} stands in for it: its <em>stub header</em> imitates part of the kernel's API, and takes the place of
 * each header that is missing.
 *
 * <p>If a whole file does not compile, an <em>excerpt</em> is tried. The excerpt keeps the functions that are called
 * from outside the file (messages call them "hooks"), the global variables, and what these use. For example, {@code
 * kernel/mte.c} needs an excerpt, because the stub header does not support its code for system registers and ptrace.
 *
 * <p>Two kinds of probes are inserted. {@link SourceCoverage} puts one into each basic block of the C text, to report
 * untested code. {@link LineProbes} later puts one at each source line of the assembly, to locate a crash.
 */
final class UserFileCompiler {
    /** The compiler options that catch shifts which overflow wasm32's 32-bit long, and NULL dereferences. */
    private static final List<String> CHECK_OPTIONS =
            List.of("-Werror=shift-count-overflow", "-fsanitize=null", "-fno-sanitize-recover=null");

    private final Clang clang;
    private final Shim shim;
    private final Path buildDirectory;
    private final UserSources sources;
    private final IncludeDirectory includeDirectory;
    private final SourceCoverage coverage;

    /** For each file, the text that was last compiled: the whole file, or its excerpt. */
    private final Map<Path, String> compiledTexts = new HashMap<>();

    /** The error that made an excerpt necessary, or null if all files have compiled as a whole. */
    private @Nullable SourceException wholeFileError;

    /**
     * One file to compile.
     *
     * @param source the whole text of the file
     * @param arguments the compiler's arguments
     * @param lineProbes inserts the code that records which lines run
     * @param object the object file to write
     */
    private record Job(Path file, String source, List<String> arguments, LineProbes lineProbes, Path object) {}

    UserFileCompiler(Clang clang, Shim shim, Path buildDirectory, UserSources sources, SourceCoverage coverage) {
        this.clang = clang;
        this.shim = shim;
        this.buildDirectory = buildDirectory;
        this.sources = sources;
        this.includeDirectory = sources.includeDirectory();
        this.coverage = coverage;
    }

    /**
     * Compiles a whole file or, if that fails, its excerpt.
     *
     * @param isFirstBuild false if the files have been built before, with other options
     */
    void compile(Path file, List<String> options, LineProbes lineProbes, Path object, boolean isFirstBuild)
            throws SourceException, IOException {
        Job job = new Job(file, CFile.textOf(file), argumentsFor(file, options), lineProbes, object);
        redirectMissingHeaders(file, options);
        if (isFirstBuild) {
            recordActiveMacros(job);
        }
        try {
            compileText(job, job.source());
        } catch (SourceException error) {
            compileExcerpt(job, markIfStubLimit(error, job));
        }
    }

    /** The compiler's arguments for one of the user's files. */
    private static List<String> argumentsFor(Path file, List<String> options) {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECK_OPTIONS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        return arguments;
    }

    /** Redirects each missing header to the stub header. */
    private void redirectMissingHeaders(Path file, List<String> options) throws SourceException, IOException {
        // Repeat until nothing is missing, because a header may include further missing headers.
        boolean addedHeader;
        do {
            addedHeader = false;
            for (String header : clang.missingHeaders(file, options, buildDirectory)) {
                addedHeader |= includeDirectory.redirectToStubs(header);
            }
        } while (addedHeader);
    }

    /**
     * The user may be testing a patch that changes macros or globals. To report on a changed macro, the coverage report
     * must know which macro definitions are active.
     */
    private void recordActiveMacros(Job job) throws SourceException, IOException {
        boolean patchChangesDefinitions = !coverage.definitions().isEmpty();
        if (patchChangesDefinitions) {
            coverage.definitions().addActiveMacros(clang.preprocess(job.file(), job.arguments(), buildDirectory));
        }
    }

    /** Compiles the excerpt of a file, after the whole file has failed to compile. */
    private void compileExcerpt(Job job, SourceException wholeFileError) throws SourceException, IOException {
        Path file = job.file();
        Set<String> called = sources.calledFromOutside(file);
        if (called.isEmpty()) {
            throw wholeFileError;
        }
        this.wholeFileError = wholeFileError;
        try {
            compileText(job, sources.parsed(file).excerptWith(called));
        } catch (SourceException excerptError) {
            // If the whole file failed because of the user's mistake, report that mistake. If it failed because the
            // stubs lack something, report the excerpt's error instead, which is about the code that we really need.
            throw wholeFileError.isStubLimit() ? markIfStubLimit(excerptError, job) : wholeFileError;
        }
        coverage.addBuildNote(file.getFileName() + " does not compile as a whole, so only its hooks were built");
    }

    /** Marks a compiler error as a "stub limit" if it is not the user's fault, because the stubs lack something. */
    private SourceException markIfStubLimit(SourceException error, Job job) throws IOException {
        return StubLimits.markIfStubLimit(
                error, job.file().toString(), job.source(), includeDirectory.stubHeaderText());
    }

    /** Compiles {@code text}, which is the whole file or its excerpt. */
    private void compileText(Job job, String text) throws SourceException, IOException {
        compiledTexts.put(job.file(), text);
        Path instrumented = writeInstrumented(job.file(), text);
        if (shim == Shim.ADI) {
            compileWithoutAssembly(job, instrumented);
        } else {
            clang.compileGenerated(instrumented, job.file(), job.arguments(), job.lineProbes(), job.object());
        }
    }

    /** Writes a copy of the text with added calls, which record for the coverage report that a block has run. */
    private Path writeInstrumented(Path file, String text) throws IOException {
        return Files.writeString(buildDirectory.resolve("probed.c"), coverage.instrument(file, text));
    }

    /**
     * Compiles SPARC's ADI code, whose inline assembly WebAssembly cannot run. The code is first compiled to LLVM IR,
     * where the assembly is replaced with calls.
     */
    private void compileWithoutAssembly(Job job, Path instrumented) throws SourceException, IOException {
        Path ir = buildDirectory.resolve("text.ll");
        clang.compileToIr(instrumented, job.arguments(), ir);
        Files.writeString(ir, AsmCalls.rewrite(CFile.textOf(ir)));
        List<String> irOptions = List.of("--target=wasm32", "-O2", "-mbulk-memory", "-Wno-override-module");
        clang.compileGenerated(ir, job.file(), irOptions, job.lineProbes(), job.object());
    }

    // ---- explaining errors

    /** The error that made an excerpt necessary, or null if all files have compiled as a whole. */
    @Nullable
    SourceException wholeFileError() {
        return wholeFileError;
    }

    /** Lists the names that the files use but nothing defines. Call this after {@link #compile} has tried each file. */
    BuildProblems findMissingNames(List<String> options) throws IOException {
        MissingNameSearch search = new MissingNameSearch(clang, shim, buildDirectory, sources);
        for (Path file : sources.cFiles()) {
            String text = compiledTexts.getOrDefault(file, "");
            Path instrumented = writeInstrumented(file, text);
            search.searchFile(file, text, instrumented, argumentsFor(file, options));
        }
        return search.missingNames();
    }
}
