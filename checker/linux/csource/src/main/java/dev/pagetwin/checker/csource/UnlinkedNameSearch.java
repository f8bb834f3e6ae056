package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.Clang;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds all {@link MissingNames} of files that do not compile because the stubs lack something. {@link ModuleBuilder}
 * cannot link such files, so the names that the linker would miss are found by comparing declarations with definitions.
 */
final class UnlinkedNameSearch {
    private final Clang clang;
    private final Path directory;
    private final UserSources sources;
    private final Set<String> definedNames = new HashSet<>();
    private final Set<String> declaredNames = new HashSet<>();
    private final MissingNames missing;

    UnlinkedNameSearch(Clang clang, Shim shim, Path directory, UserSources sources) throws IOException {
        this.clang = clang;
        this.directory = directory;
        this.sources = sources;
        IncludeDirectory includeDirectory = sources.includeDirectory();
        for (String name : shim.supportFiles()) {
            definedNames.addAll(new CFile(CFile.textOf(includeDirectory.ownFile(name))).definedNames());
        }
        // Every identifier that occurs in the stub header counts as defined.
        definedNames.addAll(new CFile(includeDirectory.stubHeaderText()).tokens());
        for (CFile file : sources.allParsedFiles()) {
            definedNames.addAll(file.definedNames());
            declaredNames.addAll(file.declaredNames());
        }
        this.missing = sources.problemsWithSignatures();
    }

    /**
     * Collects the missing names of one file.
     *
     * @param text the part of the file that was compiled
     * @param instrumented a copy of that text with coverage probes
     * @param arguments clang's arguments, to which this method may add
     */
    void searchFile(Path file, String text, Path instrumented, List<String> arguments) throws IOException {
        List<String> diagnostics = clang.diagnostics(instrumented, arguments, directory);
        Set<String> types = missing.addTypes(diagnostics, text);
        if (!types.isEmpty()) {
            // clang skips a declaration whose type is unknown. It then misses the names in the initialiser, and
            // reports the variable as undeclared. So define each unknown type as int, and ask clang again.
            types.forEach(type -> arguments.add("-D" + type + "=int"));
            diagnostics = clang.diagnostics(instrumented, arguments, directory);
        }
        missing.addDiagnostics(diagnostics, file.toString(), definedNames);
        // A name that the code uses, and that is declared but defined nowhere, would fail at link time.
        for (String word : new CFile(text).tokensOfFunctionBodies()) {
            if (declaredNames.contains(word) && !definedNames.contains(word)) {
                missing.add(word, sources.locationOf(word), "uses");
            }
        }
    }

    MissingNames missingNames() {
        return missing;
    }
}
