package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.Clang;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Lists all names that the user's C files use, but that neither those files nor pagetwin's stub headers define. The
 * user then learns of all these {@link BuildProblems} in one error message.
 *
 * <p>This search runs after a file has failed to compile. Undeclared names come from clang's diagnostics. Names that
 * are declared but never defined would normally come from the linker, but there is nothing to link. So this class finds
 * them by comparing the declarations with the definitions.
 */
final class MissingNameSearch {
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
        // The shim's support files are pagetwin's own C files, which are linked with the user's.
        for (String name : shim.supportFiles()) {
            definedNames.addAll(new CFile(CFile.textOf(includeDirectory.ownFile(name))).definedNames());
        }
        // Every identifier that occurs in the stub header counts as defined.
        definedNames.addAll(new CFile(includeDirectory.stubHeaderText()).tokens());
        for (CFile file : sources.allParsedFiles()) {
            definedNames.addAll(file.definedNames());
            declaredNames.addAll(file.declaredNames());
        }
        // Start with the functions that pagetwin cannot call because of their parameters. They go in the same message.
        this.missing = sources.problemsWithSignatures();
    }

    /**
     * Collects the missing names of one file.
     *
     * @param text the part of the file that was compiled
     * @param instrumented a file that holds that text, with calls inserted to record coverage
     * @param arguments clang's arguments, to which this method may add
     */
    void searchFile(Path file, String text, Path instrumented, List<String> arguments) throws IOException {
        List<String> diagnostics = clang.diagnostics(instrumented, arguments, directory);
        Set<String> unknownTypes = missing.addTypes(diagnostics, text);
        if (!unknownTypes.isEmpty()) {
            // If foo_t is unknown, clang skips all of "foo_t x = bar();". It then overlooks that bar is missing, and
            // wrongly reports x as undeclared. So define each unknown type as int, and ask clang again.
            unknownTypes.forEach(type -> arguments.add("-D" + type + "=int"));
            diagnostics = clang.diagnostics(instrumented, arguments, directory);
        }
        missing.addDiagnostics(diagnostics, file.toString(), definedNames);
        // A name that the code uses, and that is declared but defined nowhere, would fail at link time.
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
