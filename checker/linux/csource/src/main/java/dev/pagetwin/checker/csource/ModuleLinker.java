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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Links the object files of a {@link ModuleBuilder}. A function that no object defines becomes an import, which Java
 * must implement. If Java does not, the link fails with one message that lists all {@link MissingNames}.
 */
final class ModuleLinker {
    /** The import that coverage probes call. */
    static final String COVERAGE_IMPORT = "pt_called";

    /**
     * The linker options that export the symbols which {@link WasmInstance} reads: the state of the line probes, and
     * the bounds of the globals.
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
    private final Shim shim;
    private final UserSources sources;

    /** The error from compiling a whole file, if only an excerpt of that file is linked; otherwise null. */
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
        // An entry point may have a signature that pagetwin does not know, and then no wrapper calls it. Export it
        // anyway. Otherwise the linker would drop it, and would not report the undefined names that it uses.
        for (String name : EntryPoints.describeUnknownSignatures(sources.functionSignatures())
                .keySet()) {
            options.add("--export-if-defined=" + name);
        }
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

    /**
     * Links again while ignoring errors, to find further missing names. The linker stops at a wrong signature, and then
     * at undefined variables, so each retry allows one more kind of error. The resulting module is never run.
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
                // An entry point with an unknown signature is on the list already.
                if (!EntryPoints.describeUnknownSignatures(sources.functionSignatures())
                        .containsKey(name)) {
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
            // If the files lack a hook such as arch_prepare_to_swap, the shim calls an older function such as
            // mte_save_tags in its place. If the files do not even mention the older function, they lack both.
            String hook = EntryPoints.HOOK_BY_FALLBACK.get(name);
            if (hook != null && sources.locationOf(name).isEmpty()) {
                throw new SourceException(
                        sources.cFiles().get(0) + ": a tag store must define " + hook + " or " + name);
            }
            if (name.startsWith(AsmCalls.PREFIX)) {
                missing.addUnfixableProblem(sources.cFiles().get(0) + ": has assembly that is not modelled: "
                        + name.substring(AsmCalls.PREFIX.length()));
            } else {
                missing.add(name, sources.locationOf(name), "calls");
            }
        }
    }
}
