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
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.Memory;
import run.endive.wasm.types.MemoryLimits;

/**
 * Compiles the kernel files of one {@link Shim} to a WebAssembly module, and creates sandboxes that run it. Nothing is
 * written to the kernel tree.
 *
 * <p>A <em>shim</em> stands in for the rest of the kernel. It consists of a header of <em>stubs</em>, which replaces
 * the kernel's headers, and of C wrappers through which Java calls the <em>entry points</em> of the user's files. A
 * <em>probe</em> is inserted code that records that a block or a line has run. The build has four steps:
 *
 * <ol>
 *   <li>The constructor fills an {@link IncludeDirectory} with the shim's files, the few real kernel headers that it
 *       needs, and the user's own headers.
 *   <li>Every other header that a file includes is redirected to the shim's stub header.
 *   <li>Each file gets coverage probes, and is compiled. If it does not compile as a whole, only its entry points and
 *       their dependencies are kept, and the result says so. {@code kernel/mte.c} needs this, because it also handles
 *       system registers and ptrace.
 *   <li>The object files are linked with the shim's object files. Java must implement any function that is still
 *       undefined.
 * </ol>
 *
 * <p>If the stubs lack something, the build fails with one message that lists all {@link MissingNames}. Sizes of the
 * model, such as the page size, are compiler defines, so there is one module for each list of defines.
 *
 * <p>A build error is a <em>limit</em> ({@link SourceException#isLimit}) if the stubs are to blame, and not the user's
 * code. An <em>excerpt</em> is a file cut down as in step 3.
 */
final class SourceCompiler {
    private static final List<String> OPTIONS = List.of(
            "--target=wasm32",
            "-O2",
            "-mbulk-memory",
            "-std=gnu11",
            "-ffreestanding",
            "-nostdinc",
            "-fno-builtin",
            "-fno-strict-aliasing",
            "-fno-caret-diagnostics",
            "-Wno-everything");

    /** The compiler options that catch shifts which overflow wasm32's 32-bit long, and NULL dereferences. */
    private static final List<String> CHECKS =
            List.of("-Werror=shift-count-overflow", "-fsanitize=null", "-fno-sanitize-recover=null");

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

    /** The import that coverage probes call. */
    private static final String COVERAGE_IMPORT = "pt_called";

    private final Clang clang;
    private final Shim shim;
    private final Path directory;
    private final IncludeDirectory includeDirectory;
    private final SourceCoverage coverage;
    private final Map<Path, CFile> parsedFiles = new HashMap<>();
    /** The C files, in the order in which they were given. */
    private final List<Path> cFiles = new ArrayList<>();
    /** The compiled module for each list of defines. */
    private final Map<List<String>, WasmModule> modules = new ConcurrentHashMap<>();
    /** The set in which this thread's new sandboxes record the lines that they run. See {@link #trace}. */
    private final ThreadLocal<@Nullable BitSet> lineTraceOfThread = new ThreadLocal<>();

    /** The headers from the tree and from the user. */
    private final List<CFile> headers = new ArrayList<>();

    /** For each file, the text that was last compiled: the whole file, or an excerpt with its entry points. */
    private final Map<Path, String> compiledTexts = new HashMap<>();

    /** The error from compiling a whole file, if only some of its functions were kept. */
    private @Nullable SourceException wholeFileError;

    /** Whether one of the user's files or headers has a trylock. */
    private boolean triesLocks;

    /**
     * The probes that record single lines, for the explanation of a failure. The probes for blocks belong to
     * {@link #coverage}. Each compilation replaces this object, but numbers the lines in the same way.
     */
    private LineProbes lineProbes = new LineProbes();

    /**
     * Prepares to compile.
     *
     * @param directory a private build directory that outlives this compiler
     * @param sourceFiles the kernel files and any new headers
     * @param includes the user's headers, which add to the stubs
     * @param trees the kernel trees to search, in order, for headers that the shim needs
     */
    SourceCompiler(
            Clang clang,
            Shim shim,
            Path directory,
            List<Path> sourceFiles,
            List<Path> includes,
            List<Path> trees,
            SourceCoverage coverage)
            throws IOException, SourceException {
        this.clang = clang;
        this.shim = shim;
        this.directory = directory;
        this.coverage = coverage;
        this.includeDirectory = new IncludeDirectory(directory);
        // The headers to copy, each with the path that gives its name in an #include.
        Map<Path, String> headerNames = new LinkedHashMap<>();
        for (Path file : sourceFiles) {
            triesLocks |= CFile.textOf(file).contains("_trylock");
            if (file.toString().endsWith(".h")) {
                headerNames.put(file, file.toString());
            } else {
                cFiles.add(file);
                parsedFiles.put(file, new CFile(CFile.textOf(file)));
            }
        }
        includeDirectory.addShim(shim);
        for (String header : shim.headers()) {
            Path from = trees.stream()
                    .map(tree -> tree.resolve(header))
                    .filter(Files::isReadable)
                    .findFirst()
                    .orElseThrow(() -> new SourceException(sourceFiles.get(0) + ": needs " + header
                            + " from its kernel tree; name the tree with --tree"));
            headerNames.put(from, header);
        }
        List<Path> compiled = new ArrayList<>(cFiles);
        compiled.addAll(headerNames.keySet());
        coverage.addAll(compiled);
        for (Map.Entry<Path, String> header : headerNames.entrySet()) {
            String text = CFile.textOf(header.getKey());
            includeDirectory.addHeader(header.getValue(), coverage.instrument(header.getKey(), text));
            headers.add(new CFile(text));
        }
        for (Path include : includes) {
            triesLocks |= CFile.textOf(include).contains("_trylock");
            coverage.addBuildNote("the names from " + include.getFileName() + " are yours, not the kernel's");
        }
        headers.addAll(includeDirectory.writeUserIncludes(includes, headers));
    }

    SourceCoverage coverage() {
        return coverage;
    }

    /** Whether one of the files has a trylock. */
    boolean triesLocks() {
        return triesLocks;
    }

    /** Maps the names of all defined functions to their signatures. */
    Map<String, String> functions() {
        Map<String, String> functions = new HashMap<>();
        parsedFiles.values().forEach(file -> functions.putAll(file.functions()));
        return functions;
    }

    /**
     * The module for these defines, compiled on demand. {@link #build} must already have succeeded once, so no error is
     * expected.
     */
    WasmModule module(List<String> defines) {
        return modules.computeIfAbsent(defines, key -> {
            try {
                return compileModule(key);
            } catch (SourceException | IOException e) {
                throw new IllegalStateException("the source compiled before, but not with " + key + ": " + e, e);
            }
        });
    }

    /**
     * Creates a sandbox that runs the module for these defines. The sandbox records the lines that it executes if
     * {@link #trace} is active on this thread.
     *
     * @param pages the size of its memory, in WebAssembly pages
     * @param importHandlers the Java implementations of the functions that the C code imports, by name
     * @param memory creates the sandbox's memory
     */
    WasmInstance sandbox(
            List<String> defines,
            int pages,
            Map<String, WasmInstance.ImportHandler> importHandlers,
            Function<MemoryLimits, Memory> memory) {
        // The handler below needs the sandbox, but the sandbox is created from its handlers. So the handler reads the
        // sandbox from this array, which is filled afterwards.
        WasmInstance[] created = new WasmInstance[1];
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>(importHandlers);
        handlers.put(COVERAGE_IMPORT, arguments -> {
            // The result 1 tells the probe that its block is recorded, and that it need not call again. While the
            // checker only inspects the C state, nothing is recorded, and the result is 0.
            if (created[0].isInspecting()) {
                return 0;
            }
            coverage.hit((int) arguments[0]);
            return 1;
        });
        WasmInstance sandbox = new WasmInstance(module(defines), pages, handlers, memory);
        created[0] = sandbox;
        sandbox.trace(lineTraceOfThread.get());
        return sandbox;
    }

    /** Makes this thread's new sandboxes record executed lines; null turns that off. */
    void trace(@Nullable BitSet executedLines) {
        if (executedLines == null) {
            lineTraceOfThread.remove();
        } else {
            lineTraceOfThread.set(executedLines);
        }
    }

    /** The location and source text for a line probe number. */
    String describeLine(int number) {
        String place = lineProbes.place(number); // such as mteswap.c:57
        int colon = place.lastIndexOf(':');
        for (Path file : cFiles) {
            if (place.startsWith(file.getFileName() + ":")) {
                int lineNumber = Integer.parseInt(place.substring(colon + 1));
                return place + "  " + parsed(file).line(lineNumber);
            }
        }
        return place;
    }

    /**
     * Compiles and links for one model configuration.
     *
     * @param defines such as {@code -DMTE_PAGE_TAG_STORAGE=128}
     */
    void build(List<String> defines) throws SourceException, IOException {
        modules.put(defines, compileModule(defines));
    }

    /** Compiles the user's files, the shim's files and the probes' runtime ({@code lines.c}), and links them. */
    private synchronized WasmModule compileModule(List<String> defines) throws SourceException, IOException {
        List<String> options = new ArrayList<>(OPTIONS);
        options.addAll(shim.options());
        options.addAll(defines);
        options.add("-I" + directory);
        lineProbes = new LineProbes();
        List<Path> objects = new ArrayList<>();
        SourceException stubLimitError = null;
        for (Path file : cFiles) {
            Path object = directory.resolve(objects.size() + ".o");
            try {
                compile(file, options, object);
            } catch (SourceException e) {
                if (!e.isLimit()) {
                    throw e;
                }
                stubLimitError = e; // go on, so that the error can list the missing names of all files
            }
            objects.add(object);
        }
        if (stubLimitError != null) {
            throw listMissingNames(stubLimitError, options);
        }
        // Generate the C code behind the probes, now that their number is known.
        Files.writeString(includeDirectory.ownFile("lines.c"), lineProbes.counter(coverage.size()));
        // Tell the shim's wrappers which functions the user's files define.
        options.addAll(Shim.defines(functions()));
        List<String> supportFiles = new ArrayList<>(shim.sources());
        supportFiles.add("lines.c");
        for (String name : supportFiles) {
            Path object = directory.resolve(name + ".o");
            clang.compile(includeDirectory.ownFile(name), options, /* lines= */ null, object);
            objects.add(object);
        }
        return link(objects);
    }

    /** Links the objects. Throws an error that lists every name which neither the objects nor Java define. */
    private WasmModule link(List<Path> objects) throws SourceException, IOException {
        Path module = directory.resolve("code.wasm");
        List<String> options = new ArrayList<>(EXPORTS);
        // An entry point may have a signature that pagetwin does not know, and then no wrapper calls it. Export it
        // anyway. Otherwise the linker would drop it, and would not report the undefined names that it uses.
        for (String name : EntryPoints.unknownSignatures(functions()).keySet()) {
            options.add("--export-if-defined=" + name);
        }
        MissingNames missing = problemsWithSignatures();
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
            throw missing.refusal();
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

    /**
     * Returns a new list of build problems, to which the caller adds. The list starts with a line for each entry point
     * whose parameters pagetwin cannot supply.
     */
    private MissingNames problemsWithSignatures() {
        MissingNames missing = new MissingNames();
        EntryPoints.unknownSignatures(functions())
                .forEach((name, problem) -> missing.addOther(locationOf(name) + problem));
        return missing;
    }

    /** Adds the undefined symbols and mismatched signatures in the linker's output to {@code missing}. */
    private void addLinkerErrors(SourceException failure, MissingNames missing) {
        for (String line : failure.lines()) {
            Matcher undefined = UNDEFINED.matcher(line);
            Matcher mismatch = MISMATCH.matcher(line);
            if (undefined.find()) {
                String name = String.valueOf(undefined.group(1));
                missing.add(name, locationOf(name), "uses");
            } else if (mismatch.find()) {
                String name = String.valueOf(mismatch.group(1));
                // An entry point with an unknown signature is on the list already.
                if (!EntryPoints.unknownSignatures(functions()).containsKey(name)) {
                    missing.addOther(
                            locationOf(name) + name + " has one signature here, and another in pagetwin's stubs "
                                    + "or in a call. If only its prototype is missing, pass that with --include FILE");
                }
            }
        }
    }

    /**
     * Builds the error for files that do not compile because the stubs lack something. Nothing can be linked, so the
     * names that the linker would miss are found by comparing declarations with definitions.
     *
     * @param compileError the compiler's error, which is returned if no missing name is found
     */
    private SourceException listMissingNames(SourceException compileError, List<String> options) throws IOException {
        List<CFile> allFiles = new ArrayList<>(parsedFiles.values());
        allFiles.addAll(headers);
        Set<String> defined = new HashSet<>();
        for (String name : shim.sources()) {
            defined.addAll(new CFile(CFile.textOf(includeDirectory.ownFile(name))).definedNames());
        }
        // Every identifier that occurs in the stub header counts as defined.
        defined.addAll(new CFile(includeDirectory.stubHeaderText()).words());
        Set<String> declared = new HashSet<>();
        for (CFile file : allFiles) {
            defined.addAll(file.definedNames());
            declared.addAll(file.declaredNames());
        }
        MissingNames missing = problemsWithSignatures();
        for (Path file : cFiles) {
            String text = compiledTexts.getOrDefault(file, "");
            Path instrumented = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, text));
            List<String> arguments = argumentsFor(file, options);
            List<String> diagnostics = clang.diagnose(instrumented, arguments, directory);
            Set<String> types = missing.addTypes(diagnostics, text);
            if (!types.isEmpty()) {
                // clang skips a declaration whose type is unknown. It then misses the names in the initialiser, and
                // reports the variable as undeclared. So define each unknown type as int, and ask clang again.
                types.forEach(type -> arguments.add("-D" + type + "=int"));
                diagnostics = clang.diagnose(instrumented, arguments, directory);
            }
            missing.addDiagnostics(diagnostics, file.toString(), defined);
            // A name that the code uses, and that is declared but defined nowhere, would fail at link time.
            for (String word : new CFile(text).wordsOfCode()) {
                if (declared.contains(word) && !defined.contains(word)) {
                    missing.add(word, locationOf(word), "uses");
                }
            }
        }
        return missing.isEmpty() ? compileError : missing.refusal();
    }

    /** The compiler's arguments for one of the user's files. */
    private static List<String> argumentsFor(Path file, List<String> options) {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECKS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        return arguments;
    }

    /** Compiles a whole file or, if that fails, only its functions that are called from outside. */
    private void compile(Path file, List<String> options, Path object) throws SourceException, IOException {
        List<String> arguments = argumentsFor(file, options);
        String source = CFile.textOf(file);
        while (redirectMissingHeaders(file, options)) {
            // A header may include further missing headers.
        }
        boolean isFirstBuild = modules.isEmpty();
        boolean patchChangesDefinitions = !coverage.definitions().isEmpty();
        if (isFirstBuild && patchChangesDefinitions) {
            // The coverage report needs the preprocessor's output to judge the macros that the patch changes.
            coverage.definitions().preprocessed(clang.preprocess(file, arguments, directory));
        }
        try {
            compileText(file, source, arguments, object);
        } catch (SourceException failure) {
            compileExcerpt(file, source, arguments, object, failure);
        }
    }

    /** Compiles only the functions that are called from outside, after the whole file has failed to compile. */
    private void compileExcerpt(Path file, String source, List<String> arguments, Path object, SourceException failure)
            throws SourceException, IOException {
        SourceException error = classify(failure, file, source);
        Set<String> called = calledFromOutside(file);
        if (called.isEmpty()) {
            throw error;
        }
        wholeFileError = error;
        try {
            compileText(file, parsed(file).only(called), arguments, object);
        } catch (SourceException excerptFailure) {
            // If the whole file failed because of the user's mistake, report that mistake. If it failed because the
            // stubs lack something, report the excerpt's error instead, which is about the code that we really need.
            throw error.isLimit() ? classify(excerptFailure, file, source) : error;
        }
        coverage.addBuildNote(file.getFileName() + " does not compile as a whole, so only its hooks were built");
    }

    /** Marks a compiler error as a limit of pagetwin, if it comes from something that the stubs lack. */
    private SourceException classify(SourceException failure, Path file, String source) throws IOException {
        return StubLimits.classify(failure, file.toString(), source, includeDirectory.stubHeaderText());
    }

    /** The functions of a file that the export wrappers, the headers or the other files may call. */
    private Set<String> calledFromOutside(Path file) {
        // shim.roles() names the kernel functions that Java calls.
        Set<String> namesUsedOutside = new HashSet<>(shim.roles());
        headers.forEach(header -> namesUsedOutside.addAll(header.wordsOfCode()));
        cFiles.stream()
                .filter(other -> !other.equals(file))
                .forEach(other -> namesUsedOutside.addAll(parsed(other).wordsOfCode()));
        Map<String, String> allFunctions = functions();
        Set<String> called = new HashSet<>(parsed(file).functions().keySet());
        called.removeIf(name -> !namesUsedOutside.contains(name) && !EntryPoints.isCalled(name, allFunctions));
        return called;
    }

    /** Adds coverage probes to {@code source}, which is the text of {@code file} or an excerpt, and compiles it. */
    private void compileText(Path file, String source, List<String> options, Path object)
            throws SourceException, IOException {
        compiledTexts.put(file, source);
        Path instrumented = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, source));
        if (shim != Shim.ADI) {
            clang.compile(instrumented, file, options, lineProbes, object);
            return;
        }
        // SPARC's inline assembly is replaced with calls in the LLVM IR.
        Path ir = directory.resolve("text.ll");
        clang.translate(instrumented, options, ir);
        Files.writeString(ir, AsmCalls.of(CFile.textOf(ir)));
        clang.compile(
                ir,
                file,
                List.of("--target=wasm32", "-O2", "-mbulk-memory", "-Wno-override-module"),
                lineProbes,
                object);
    }

    private CFile parsed(Path file) {
        CFile parsedFile = parsedFiles.get(file);
        if (parsedFile == null) {
            throw new IllegalArgumentException(file + " is not one of the files");
        }
        return parsedFile;
    }

    /** Redirects each missing header to the stub header. Returns whether any was missing. */
    private boolean redirectMissingHeaders(Path file, List<String> options) throws SourceException, IOException {
        boolean addedHeader = false;
        for (String header : clang.missing(file, options, directory)) {
            addedHeader |= includeDirectory.redirectToStubs(header);
        }
        return addedHeader;
    }

    /** Reports each function that the module imports but Java does not implement. */
    private void addUnknownImports(WasmModule code, MissingNames missing) throws SourceException {
        for (String name : code.calls()) {
            // shim.known() names the imports that Java implements.
            if (shim.known().contains(name) || name.equals(COVERAGE_IMPORT)) {
                continue;
            }
            SourceException compileError = wholeFileError;
            if (compileError != null && functions().containsKey(name)) {
                throw compileError; // the user has defined the function, but it was left out of the excerpt
            }
            // If the user's files lack a hook, the shim calls an older function in its place. FALLBACKS maps that older
            // function to the hook. If the files do not even mention the older function, they lack both.
            String hook = EntryPoints.FALLBACKS.get(name);
            if (hook != null && locationOf(name).isEmpty()) {
                throw new SourceException(cFiles.get(0) + ": a tag store must define " + hook + " or " + name);
            }
            if (name.startsWith(AsmCalls.PREFIX)) {
                missing.addOther(cFiles.get(0) + ": has assembly that is not modelled: "
                        + name.substring(AsmCalls.PREFIX.length()));
            } else {
                missing.add(name, locationOf(name), "calls");
            }
        }
    }

    /** Where the C files first mention a name, such as {@code mteswap.c:57: }. Empty if no C file mentions it. */
    private String locationOf(String name) {
        return cFiles.stream()
                .filter(file -> parsed(file).lineOf(name) > 0)
                .findFirst()
                .map(file -> file + ":" + parsed(file).lineOf(name) + ": ")
                .orElse("");
    }
}
