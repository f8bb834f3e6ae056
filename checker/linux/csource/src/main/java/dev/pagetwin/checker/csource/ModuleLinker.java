package dev.pagetwin.checker.csource;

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
 * the link fails with one message that lists all {@link MissingNames}.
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
     * If a file does not compile as a whole, only an <em>excerpt</em> with its needed functions is linked. This is the
     * compiler's error for the whole file, or null if there is no excerpt.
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
        List<String> options = new ArrayList<>(EXPORTS);
        // If pagetwin does not know the signature of a function that it should call, then nothing calls that function.
        // The linker would drop it, and would not report the undefined names in it. So export it.
        for (String name : functionsWithUnknownSignatures()) {
            options.add("--export-if-defined=" + name);
        }
        // The list of problems starts with an entry for each unknown signature.
        MissingNames missing = sources.problemsWithSignatures();
        try {
            clang.link(objects, options, module);
        } catch (SourceException failure) {
            addLinkerErrors(failure, missing);
            if (missing.isEmpty()) {
                throw failure;
            }
            linkToFindMore(objects, options, module, missing);
        }
        WasmModule code = new WasmModule(Files.readAllBytes(module), lineProbes);
        addUnknownImports(code, missing);
        if (!missing.isEmpty()) {
            throw missing.toException();
        }
        return code;
    }

    /** The user's functions that pagetwin should call, but whose parameters it cannot supply. */
    private Set<String> functionsWithUnknownSignatures() {
        return EntryPoints.describeUnknownSignatures(sources.functionSignatures())
                .keySet();
    }

    /**
     * Links again with errors ignored, because the linker's first error hides further missing names. The first retry
     * tolerates mismatched signatures. If it fails, a second retry also tolerates undefined variables. The resulting
     * module is never run.
     */
    private void linkToFindMore(List<Path> objects, List<String> options, Path module, MissingNames missing)
            throws SourceException {
        List<String> lenient = new ArrayList<>(options);
        lenient.add("--no-fatal-warnings");
        try {
            clang.link(objects, lenient, module);
        } catch (SourceException failure) {
            addLinkerErrors(failure, missing);
            lenient.add("--allow-undefined");
            clang.link(objects, lenient, module);
        }
    }

    /** Adds the undefined symbols and mismatched signatures in the linker's output to {@code missing}. */
    private void addLinkerErrors(SourceException failure, MissingNames missing) {
        for (String line : failure.lines()) {
            Matcher undefined = UNDEFINED.matcher(line);
            Matcher mismatch = MISMATCH.matcher(line);
            if (undefined.find()) {
                String name = String.valueOf(undefined.group(1));
                missing.add(name, sources.locationOf(name), "uses");
            } else if (mismatch.find()) {
                String name = String.valueOf(mismatch.group(1));
                // Do not report a function twice: link() has already listed the unknown signatures.
                if (!functionsWithUnknownSignatures().contains(name)) {
                    missing.addUnfixableProblem(sources.locationOf(name) + name
                            + " has one signature here, and another in pagetwin's stubs "
                            + "or in a call. If only its prototype is missing, pass that with --include FILE");
                }
            }
        }
    }

    /** Reports each function that the module imports but Java does not implement. */
    private void addUnknownImports(WasmModule code, MissingNames missing) throws SourceException {
        for (String name : code.importNames()) {
            if (shim.knownImports().contains(name) || name.equals(COVERAGE_IMPORT)) {
                continue;
            }
            SourceException compileError = wholeFileError;
            if (compileError != null && sources.functionSignatures().containsKey(name)) {
                throw compileError; // the user has defined the function, but it was left out of the excerpt
            }
            // If the user's files lack a hook such as arch_prepare_to_swap, pagetwin calls a fallback such as
            // mte_save_tags in its place. So if the import is a fallback that the files never mention, they lack both
            // functions.
            String hook = EntryPoints.HOOK_BY_FALLBACK.get(name);
            boolean isMissingFallback = hook != null && sources.locationOf(name).isEmpty();
            if (isMissingFallback) {
                throw new SourceException(
                        sources.cFiles().get(0) + ": a tag store must define " + hook + " or " + name);
            }
            // Inline assembly was replaced with calls of functions that have this prefix.
            if (name.startsWith(AsmCalls.PREFIX)) {
                missing.addUnfixableProblem(sources.cFiles().get(0) + ": has assembly that is not modelled: "
                        + name.substring(AsmCalls.PREFIX.length()));
            } else {
                missing.add(name, sources.locationOf(name), "calls");
            }
        }
    }
}
