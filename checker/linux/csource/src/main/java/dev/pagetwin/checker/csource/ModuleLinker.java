package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.AsmCalls;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.checker.csource.wasm.WasmModule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Links the module. An undefined function becomes an import, and is an error unless Java implements it. */
final class ModuleLinker {
    /** The import through which the C code reports, for coverage, that a basic block has run. */
    static final String COVERAGE_IMPORT = "pt_called";

    /**
     * The symbols that {@link WasmInstance} reads: {@code pt_} variables track source lines, and the others bound the
     * globals.
     */
    private static final List<String> EXPORTS = List.of(
            "--export=pt_steps",
            "--export=pt_line",
            "--export=pt_ran",
            "--export=__data_end",
            "--export=__global_base");

    private static final Pattern UNDEFINED = Pattern.compile("undefined symbol: (\\w+)");

    private static final Pattern MISMATCH = Pattern.compile("function signature mismatch: (\\w+)");

    private final Clang clang;

    private final Shim shim;

    private final UserSources sources;

    /** Why only the needed functions of a file were compiled, or null. Reported if another one is needed after all. */
    private final @Nullable SourceException wholeFileError;

    ModuleLinker(Clang clang, Shim shim, UserSources sources, @Nullable SourceException wholeFileError) {
        this.clang = clang;
        this.shim = shim;
        this.sources = sources;
        this.wholeFileError = wholeFileError;
    }

    WasmModule link(List<Path> objects, Path module, LineProbes lineProbes) throws SourceException, IOException {
        List<String> options = linkerOptions();
        BuildProblems problems = sources.problemsWithSignatures();
        try {
            clang.link(objects, options, module);
        } catch (SourceException failure) {
            addLinkerErrors(failure, problems);
            if (problems.isEmpty()) {
                throw failure;
            }
            linkToFindMore(objects, options, module, problems);
        }
        WasmModule code = new WasmModule(Files.readAllBytes(module), lineProbes);
        addUnknownImports(code, problems);
        if (!problems.isEmpty()) {
            throw problems.toException();
        }
        return code;
    }

    private List<String> linkerOptions() {
        List<String> options = new ArrayList<>(EXPORTS);
        // The linker drops an uncalled function with the undefined names that it uses. An export keeps it.
        for (String name : uncallableFunctions()) {
            options.add("--export-if-defined=" + name);
        }
        return options;
    }

    /**
     * The user's functions that pagetwin should call but cannot, such as an {@code arch_prepare_to_swap} to which a
     * patch has added a parameter.
     */
    private Set<String> uncallableFunctions() {
        return EntryPoints.describeUnknownSignatures(sources.functionSignatures())
                .keySet();
    }

    /** Links again with errors ignored, because the first error hides further missing names. The module never runs. */
    private void linkToFindMore(List<Path> objects, List<String> options, Path module, BuildProblems problems)
            throws SourceException {
        List<String> lenient = new ArrayList<>(options);
        lenient.add("--no-fatal-warnings");
        try {
            clang.link(objects, lenient, module);
        } catch (SourceException failure) {
            addLinkerErrors(failure, problems);
            lenient.add("--allow-undefined");
            clang.link(objects, lenient, module);
        }
    }

    private void addLinkerErrors(SourceException failure, BuildProblems problems) {
        for (String line : failure.lines()) {
            Matcher undefined = UNDEFINED.matcher(line);
            Matcher mismatch = MISMATCH.matcher(line);
            if (undefined.find()) {
                String name = String.valueOf(undefined.group(1));
                problems.addMissingName(name, sources.locationOf(name), /* verb= */ "uses");
            } else if (mismatch.find()) {
                String name = String.valueOf(mismatch.group(1));
                // An uncallable function is in the list of problems from the start.
                if (!uncallableFunctions().contains(name)) {
                    String fileAndLine = sources.locationOf(name);
                    problems.addOtherProblem(fileAndLine + name
                            + " has one signature here, and another in pagetwin's stubs "
                            + "or in a call. If only its prototype is missing, pass that with --include FILE");
                }
            }
        }
    }

    private void addUnknownImports(WasmModule code, BuildProblems problems) throws SourceException {
        for (String name : code.importNames()) {
            if (shim.knownImports().contains(name) || name.equals(COVERAGE_IMPORT)) {
                continue;
            }
            SourceException compileError = wholeFileError;
            if (compileError != null && sources.functionSignatures().containsKey(name)) {
                throw compileError; // the user has defined the function, in a part of the file that was not compiled
            }
            rejectMissingHook(name);
            // Inline assembly was replaced with calls of functions that have this prefix.
            if (name.startsWith(AsmCalls.PREFIX)) {
                problems.addOtherProblem(sources.cFiles().get(0) + ": has assembly that is not modelled: "
                        + name.substring(AsmCalls.PREFIX.length()));
            } else {
                problems.addMissingName(name, sources.locationOf(name), /* verb= */ "calls");
            }
        }
    }

    /**
     * For example, if the files lack {@code arch_prepare_to_swap} and its fallback {@code mte_save_tags}, the error
     * names both.
     */
    private void rejectMissingHook(String undefinedFunction) throws SourceException {
        String hook = EntryPoints.HOOK_BY_FALLBACK.get(undefinedFunction);
        if (hook != null && !isMentionedByUser(undefinedFunction)) {
            throw new SourceException(
                    sources.cFiles().get(0) + ": a tag store must define " + hook + " or " + undefinedFunction);
        }
    }

    private boolean isMentionedByUser(String name) {
        return !sources.locationOf(name).isEmpty();
    }
}
