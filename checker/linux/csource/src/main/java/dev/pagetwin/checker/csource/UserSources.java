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

    private boolean hasTrylock;

    /**
     * @param sourceFiles the code under test: C files and any new headers
     * @param extraHeaders headers from {@code --include}. They are not under test, and only define names that the stub
     *     headers lack
     * @param trees the kernel trees to search, in order, for headers that the shim needs
     */
    UserSources(
            Shim shim,
            Path buildDirectory,
            List<Path> sourceFiles,
            List<Path> extraHeaders,
            List<Path> trees,
            SourceCoverage coverage)
            throws IOException, SourceException {
        this.shim = shim;
        this.includeDirectory = new IncludeDirectory(buildDirectory);
        readSourceFiles(sourceFiles);
        includeDirectory.addShim(shim);
        Map<Path, String> nameByHeader = headersToCopy(sourceFiles, trees);
        registerForCoverage(nameByHeader.keySet(), coverage);
        copyHeadersWithProbes(nameByHeader, coverage);
        addExtraHeaders(extraHeaders, coverage);
    }

    private void readSourceFiles(List<Path> sourceFiles) throws IOException {
        for (Path file : sourceFiles) {
            hasTrylock |= mentionsTrylock(file);
            if (!isHeader(file)) {
                cFiles.add(file);
                parsedFiles.put(file, new CFile(CFile.textOf(file)));
            }
        }
    }

    /**
     * The headers among the source files, and the kernel's headers that the shim needs. Each is mapped to the name from
     * which {@link IncludeDirectory#addHeader} works out where its copy goes, such as
     * {@code include/asm-generic/pgtable-nop4d.h}.
     */
    private Map<Path, String> headersToCopy(List<Path> sourceFiles, List<Path> trees) throws SourceException {
        Map<Path, String> nameByHeader = new LinkedHashMap<>();
        for (Path file : sourceFiles) {
            if (isHeader(file)) {
                nameByHeader.put(file, file.toString());
            }
        }
        for (String name : shim.treeHeaders()) {
            nameByHeader.put(findHeader(name, trees, sourceFiles.get(0)), name);
        }
        return nameByHeader;
    }

    private void registerForCoverage(Set<Path> headerFiles, SourceCoverage coverage) throws IOException {
        List<Path> files = new ArrayList<>(cFiles);
        files.addAll(headerFiles);
        coverage.addFiles(files);
    }

    /** Copies each header to the include directory, with calls inserted that record which of its code runs. */
    private void copyHeadersWithProbes(Map<Path, String> nameByHeader, SourceCoverage coverage) throws IOException {
        for (Map.Entry<Path, String> header : nameByHeader.entrySet()) {
            Path file = header.getKey();
            String text = CFile.textOf(file);
            includeDirectory.addHeader(header.getValue(), coverage.instrument(file, text));
            headers.add(new CFile(text));
        }
    }

    private void addExtraHeaders(List<Path> extraHeaders, SourceCoverage coverage) throws IOException {
        for (Path header : extraHeaders) {
            hasTrylock |= mentionsTrylock(header);
            coverage.addBuildNote("the names from " + header.getFileName() + " are yours, not the kernel's");
        }
        List<CFile> parsedExtraHeaders = includeDirectory.writeUserIncludes(extraHeaders, headers);
        headers.addAll(parsedExtraHeaders);
    }

    private static boolean isHeader(Path file) {
        return file.toString().endsWith(".h");
    }

    private static boolean mentionsTrylock(Path file) throws IOException {
        return CFile.textOf(file).contains("_trylock");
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

    /** Whether the user's files or headers have a trylock. If so, the tests also run some steps with the lock busy. */
    boolean hasTrylock() {
        return hasTrylock;
    }

    /** Maps the names of the functions in the C files, but not in headers, to their signatures. */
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
        Set<String> called = new HashSet<>();
        for (String name : parsed(file).functionSignatures().keySet()) {
            if (namesUsedOutside.contains(name) || EntryPoints.isCalledByWrapper(name, allFunctions)) {
                called.add(name);
            }
        }
        return called;
    }

    /**
     * Starts a list of the problems that prevent a build. It has one problem for each entry point whose parameters
     * pagetwin cannot supply. The caller may add the names that nothing defines.
     */
    BuildProblems problemsWithSignatures() {
        BuildProblems problems = new BuildProblems();
        EntryPoints.describeUnknownSignatures(functionSignatures())
                .forEach((name, problem) -> problems.addOtherProblem(locationOf(name) + problem));
        return problems;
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
