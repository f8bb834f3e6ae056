package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.text.CFile;
import dev.pagetwin.checker.csource.wasm.SourceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Holds the user's kernel C files and headers for one {@link SourceCompiler}, and tells what they define and use.
 *
 * <p>The files are compiled without the rest of the kernel. A {@link Shim} stands in for it, with stub headers and with
 * C wrappers through which Java calls the files' functions. The functions that Java calls are the <em>entry
 * points</em>.
 *
 * <p>The constructor also fills the compiler's {@link IncludeDirectory}. It puts three things there: the shim's files,
 * the few real kernel headers that the shim needs, and the user's own headers.
 */
final class UserSources {
    private final Shim shim;
    private final IncludeDirectory includeDirectory;

    /** The C files, in the order in which they were given. */
    private final List<Path> cFiles = new ArrayList<>();

    private final Map<Path, CFile> parsedFiles = new HashMap<>();

    /** The parsed headers, from the kernel tree and from the user. */
    private final List<CFile> headers = new ArrayList<>();

    /** Whether one of the user's files or headers has a trylock. */
    private boolean hasTrylock;

    /**
     * @param directory the build directory
     * @param sourceFiles the kernel files and any new headers
     * @param includes extra headers from the user, which define names that the stub headers lack
     * @param trees the kernel trees to search, in order, for headers that the shim needs
     */
    UserSources(
            Shim shim,
            Path directory,
            List<Path> sourceFiles,
            List<Path> includes,
            List<Path> trees,
            SourceCoverage coverage)
            throws IOException, SourceException {
        this.shim = shim;
        this.includeDirectory = new IncludeDirectory(directory);
        // Maps each header file to a path that ends in its #include name, such as
        // "include/asm-generic/pgtable-nop4d.h".
        Map<Path, String> headerNames = new LinkedHashMap<>();
        for (Path file : sourceFiles) {
            hasTrylock |= CFile.textOf(file).contains("_trylock");
            if (file.toString().endsWith(".h")) {
                headerNames.put(file, file.toString());
            } else {
                cFiles.add(file);
                parsedFiles.put(file, new CFile(CFile.textOf(file)));
            }
        }
        includeDirectory.addShim(shim);
        for (String header : shim.treeHeaders()) {
            headerNames.put(findHeader(header, trees, sourceFiles.get(0)), header);
        }
        // Register all files for coverage. Then copy each header, with calls inserted that record which code runs.
        List<Path> compiled = new ArrayList<>(cFiles);
        compiled.addAll(headerNames.keySet());
        coverage.addFiles(compiled);
        for (Map.Entry<Path, String> header : headerNames.entrySet()) {
            String text = CFile.textOf(header.getKey());
            includeDirectory.addHeader(header.getValue(), coverage.instrument(header.getKey(), text));
            headers.add(new CFile(text));
        }
        // Add the user's extra headers, with a note for the test report.
        for (Path include : includes) {
            hasTrylock |= CFile.textOf(include).contains("_trylock");
            coverage.addBuildNote("the names from " + include.getFileName() + " are yours, not the kernel's");
        }
        headers.addAll(includeDirectory.writeUserIncludes(includes, headers));
    }

    /** Returns the header from the first tree that has it. {@code neededBy} is only for the error message. */
    private static Path findHeader(String header, List<Path> trees, Path neededBy) throws SourceException {
        for (Path tree : trees) {
            if (Files.isReadable(tree.resolve(header))) {
                return tree.resolve(header);
            }
        }
        throw new SourceException(neededBy + ": needs " + header + " from its kernel tree; name the tree with --tree");
    }

    IncludeDirectory includeDirectory() {
        return includeDirectory;
    }

    List<Path> cFiles() {
        return cFiles;
    }

    /** The C files and the headers. */
    List<CFile> allParsedFiles() {
        List<CFile> allFiles = new ArrayList<>(parsedFiles.values());
        allFiles.addAll(headers);
        return allFiles;
    }

    CFile parsed(Path file) {
        CFile parsedFile = parsedFiles.get(file);
        if (parsedFile == null) {
            throw new IllegalArgumentException(file + " is not one of the files");
        }
        return parsedFile;
    }

    boolean hasTrylock() {
        return hasTrylock;
    }

    /** Maps the names of all defined functions to their signatures. */
    Map<String, String> functionSignatures() {
        Map<String, String> functions = new HashMap<>();
        parsedFiles.values().forEach(file -> functions.putAll(file.functionSignatures()));
        return functions;
    }

    /** The functions of a file that Java, the headers or the other C files may call. */
    Set<String> calledFromOutside(Path file) {
        Set<String> namesUsedOutside = new HashSet<>(shim.entryPoints());
        headers.forEach(header -> namesUsedOutside.addAll(header.tokensOfFunctionBodies()));
        cFiles.stream()
                .filter(other -> !other.equals(file))
                .forEach(other -> namesUsedOutside.addAll(parsed(other).tokensOfFunctionBodies()));
        Map<String, String> allFunctions = functionSignatures();
        Set<String> called = new HashSet<>(parsed(file).functionSignatures().keySet());
        // isCalled knows the further functions that the wrappers call, such as mte_restore_tags in place of a missing
        // arch_swap_restore.
        called.removeIf(name -> !namesUsedOutside.contains(name) && !EntryPoints.isCalled(name, allFunctions));
        return called;
    }

    /**
     * Starts a list of the problems that prevent a build. It has one problem for each entry point whose parameters
     * pagetwin cannot supply. The caller may add the names that nothing defines.
     */
    BuildProblems problemsWithSignatures() {
        BuildProblems missing = new BuildProblems();
        EntryPoints.describeUnknownSignatures(functionSignatures())
                .forEach((name, problem) -> missing.addOtherProblem(locationOf(name) + problem));
        return missing;
    }

    /** Where the C files first mention a name, such as {@code mteswap.c:57: }. Empty if no C file mentions it. */
    String locationOf(String name) {
        return cFiles.stream()
                .filter(file -> parsed(file).firstLineMentioning(name) > 0)
                .findFirst()
                .map(file -> file + ":" + parsed(file).firstLineMentioning(name) + ": ")
                .orElse("");
    }

    /** Appends the line's text to a location such as {@code mteswap.c:57}. A location in a header is left as it is. */
    String withSourceText(String location) {
        for (Path file : cFiles) {
            if (location.startsWith(file.getFileName() + ":")) {
                int lineNumber = Integer.parseInt(location.substring(location.lastIndexOf(':') + 1));
                return location + "  " + parsed(file).line(lineNumber);
            }
        }
        return location;
    }
}
