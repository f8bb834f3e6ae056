package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.Clang;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * After a file has failed to compile, lists all names that neither the user's files nor the stubs define. There is
 * nothing to link, so it compares declarations with definitions.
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
            // With foo_t unknown, clang skips "foo_t x = bar();", overlooks bar, and reports x. So define foo_t as int.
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
