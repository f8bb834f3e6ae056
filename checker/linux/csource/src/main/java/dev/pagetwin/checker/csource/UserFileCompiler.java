package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.AsmCalls;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.CFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Compiles one of the user's C files, with probes. If the whole file fails, it tries an excerpt: the functions that are
 * called from outside, the globals, and what these use. {@code kernel/mte.c} needs one, because the stubs lack system
 * registers and ptrace.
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

    private final Map<Path, String> compiledTexts = new HashMap<>();

    private @Nullable SourceException wholeFileError;

    private record Job(Path file, String source, List<String> arguments, LineProbes lineProbes, Path object) {}

    UserFileCompiler(Clang clang, Shim shim, Path buildDirectory, UserSources sources, SourceCoverage coverage) {
        this.clang = clang;
        this.shim = shim;
        this.buildDirectory = buildDirectory;
        this.sources = sources;
        this.includeDirectory = sources.includeDirectory();
        this.coverage = coverage;
    }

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

    private static List<String> argumentsFor(Path file, List<String> options) {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECK_OPTIONS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        return arguments;
    }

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

    /** To report on a changed macro, the coverage report must know which definitions are active. */
    private void recordActiveMacros(Job job) throws SourceException, IOException {
        boolean patchChangesDefinitions = !coverage.definitions().isEmpty();
        if (patchChangesDefinitions) {
            coverage.definitions().addActiveMacros(clang.preprocess(job.file(), job.arguments(), buildDirectory));
        }
    }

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
            // Report the user's own mistake. After a stub limit, the excerpt's error is about the code that we need.
            throw wholeFileError.isStubLimit() ? markIfStubLimit(excerptError, job) : wholeFileError;
        }
        coverage.addBuildNote(file.getFileName() + " does not compile as a whole, so only its hooks were built");
    }

    private SourceException markIfStubLimit(SourceException error, Job job) throws IOException {
        return StubLimits.markIfStubLimit(
                error, job.file().toString(), job.source(), includeDirectory.stubHeaderText());
    }

    private void compileText(Job job, String text) throws SourceException, IOException {
        compiledTexts.put(job.file(), text);
        Path instrumented = writeInstrumented(job.file(), text);
        if (shim == Shim.ADI) {
            compileWithoutAssembly(job, instrumented);
        } else {
            clang.compileGenerated(instrumented, job.file(), job.arguments(), job.lineProbes(), job.object());
        }
    }

    private Path writeInstrumented(Path file, String text) throws IOException {
        return Files.writeString(buildDirectory.resolve("probed.c"), coverage.instrument(file, text));
    }

    /** WebAssembly cannot run SPARC's inline assembly, so it is replaced with calls in the LLVM IR. */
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

    /** Call this after {@link #compile} has tried each file. */
    BuildProblems findMissingNames(List<String> options) throws IOException {
        MissingNameSearch search = new MissingNameSearch(clang, shim, buildDirectory, sources);
        for (Path file : sources.cFiles()) {
            String text = compiledTexts.getOrDefault(file, "");
            Path instrumented = writeInstrumented(file, text);
            search.searchFile(file, text, instrumented, argumentsFor(file, options));
        }
        return search.missingNames();
    }

    /**
     * After a file has failed to compile, lists all names that neither the user's files nor the stubs define. There is
     * nothing to link, so it compares declarations with definitions.
     */
    private static final class MissingNameSearch {
        private final Clang clang;
        private final Path directory;
        private final UserSources sources;
        private final Set<String> definedNames = new HashSet<>();
        private final Set<String> declaredNames = new HashSet<>();
        private final BuildProblems missing;

        MissingNameSearch(Clang clang, Shim shim, Path directory, UserSources sources) throws IOException {
            this.clang = clang;
            this.directory = directory;
            this.sources = sources;
            IncludeDirectory includeDirectory = sources.includeDirectory();
            for (String name : shim.supportFiles()) {
                definedNames.addAll(new CFile(CFile.textOf(includeDirectory.ownFile(name))).definedNames());
            }
            definedNames.addAll(new CFile(includeDirectory.stubHeaderText()).tokens());
            for (CFile file : sources.allParsedFiles()) {
                definedNames.addAll(file.definedNames());
                declaredNames.addAll(file.declaredNames());
            }
            this.missing = sources.problemsWithSignatures();
        }

        /** {@code text} is the part of the file that was compiled. This method may add to {@code arguments}. */
        void searchFile(Path file, String text, Path instrumented, List<String> arguments) throws IOException {
            List<String> diagnostics = clang.diagnostics(instrumented, arguments, directory);
            Set<String> unknownTypes = missing.addTypes(diagnostics, text);
            if (!unknownTypes.isEmpty()) {
                // With foo_t unknown, clang skips "foo_t x = bar();", overlooks bar, and reports x. So define foo_t as
                // int.
                unknownTypes.forEach(type -> arguments.add("-D" + type + "=int"));
                diagnostics = clang.diagnostics(instrumented, arguments, directory);
            }
            missing.addDiagnostics(diagnostics, file.toString(), definedNames);
            for (String word : new CFile(text).tokensOfFunctionBodies()) {
                if (declaredNames.contains(word) && !definedNames.contains(word)) {
                    missing.addMissingName(word, sources.locationOf(word), /* verb= */ "uses");
                }
            }
        }

        BuildProblems missingNames() {
            return missing;
        }
    }
}
