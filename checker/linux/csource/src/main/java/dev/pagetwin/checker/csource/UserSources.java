package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.linux.common.csyntax.CFile;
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

/** The user's C files and headers, and what they define and use. The constructor fills the {@link IncludeDirectory}. */
final class UserSources {
    private final Shim shim;
    private final IncludeDirectory includeDirectory;

    private final List<Path> cFiles = new ArrayList<>();

    private final Map<Path, CFile> parsedFiles = new HashMap<>();

    private final List<CFile> headers = new ArrayList<>();

    private boolean hasTrylock;

    /**
     * @param extraHeaders those of {@code --include}, which are not under test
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
     * Maps each header to its name for {@link IncludeDirectory#addHeader}, such as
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

    /** Starts with a problem for each entry point whose parameters pagetwin cannot supply. */
    BuildProblems problemsWithSignatures() {
        BuildProblems problems = new BuildProblems();
        EntryPoints.describeUnknownSignatures(functionSignatures())
                .forEach((name, problem) -> problems.addOtherProblem(locationOf(name) + problem));
        return problems;
    }

    /** For example {@code mteswap.c:57: }. Empty if no C file mentions the name. */
    String locationOf(String name) {
        return cFiles.stream()
                .filter(file -> parsed(file).firstLineMentioning(name) > 0)
                .findFirst()
                .map(file -> file + ":" + parsed(file).firstLineMentioning(name) + ": ")
                .orElse("");
    }

    /** A location in a header is left as it is. */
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
