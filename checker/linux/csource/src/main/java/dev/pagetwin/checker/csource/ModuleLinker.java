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

/**
 * Links the user's compiled kernel C files and pagetwin's supporting C files into a WebAssembly module. A function that
 * no object file defines becomes an import, which pagetwin must implement in Java. If an import has no implementation,
 * the link fails with one message that lists all the {@link BuildProblems}.
 */
final class ModuleLinker {
    /** The import through which the C code reports, for coverage, that a basic block has run. */
    static final String COVERAGE_IMPORT = "pt_called";

    /**
     * The linker options that export the symbols which {@link WasmInstance} reads. The {@code pt_} variables track the
     * execution of source lines. The other two symbols are the bounds of the global variables.
     */
    private static final List<String> EXPORTS = List.of(
            "--export=pt_steps",
            "--export=pt_line",
            "--export=pt_ran",
            "--export=__data_end",
            "--export=__global_base");

    /** The linker's error for an undefined symbol. The group is the symbol. */
    private static final Pattern UNDEFINED = Pattern.compile("undefined symbol: (\\w+)");

    /** The linker's error for a function that has two different signatures. The group is the function. */
    private static final Pattern MISMATCH = Pattern.compile("function signature mismatch: (\\w+)");

    private final Clang clang;

    /** The stand-in for the rest of the kernel. It knows which imports Java implements. */
    private final Shim shim;

    private final UserSources sources;

    /**
     * Null if each of the user's files has compiled as a whole. Otherwise this is the compiler's error, and pagetwin
     * has compiled only the functions that it needs from that file. The error is reported if one of the other functions
     * is needed after all.
     */
    private final @Nullable SourceException wholeFileError;

    ModuleLinker(Clang clang, Shim shim, UserSources sources, @Nullable SourceException wholeFileError) {
        this.clang = clang;
        this.shim = shim;
        this.sources = sources;
        this.wholeFileError = wholeFileError;
    }

    /** Links the objects. Throws an error that lists every name which neither the objects nor Java define. */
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
        // The linker drops a function that nothing calls, and with it the undefined names that it uses. We want to
        // report those names too, and an export keeps the function.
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

    /**
     * Links again with errors ignored, because the linker's first error hides further missing names. The first retry
     * tolerates mismatched signatures. If it fails, a second retry also tolerates undefined variables. The resulting
     * module is never run.
     */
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

    /** Adds the undefined symbols and mismatched signatures in the linker's output to {@code problems}. */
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

    /** Reports each function that the module imports but Java does not implement. */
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
     * Throws if an undefined function shows that the user's files lack a hook. For example, pagetwin calls {@code
     * mte_save_tags} if they have no {@code arch_prepare_to_swap}. If they lack that too, the error names both.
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
