package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.LineProbes;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.checker.csource.wasm.WasmModule;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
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
 * Compiles kernel files with one {@link Shim} to WebAssembly, without writing to the kernel tree.
 *
 * <p>If a whole file does not compile, only its entry points and their dependencies are kept. {@code kernel/mte.c}
 * needs this, because it also handles system registers and ptrace. The result says so.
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

    /** Catches shifts that overflow wasm32's 32-bit long, and NULL dereferences. */
    private static final List<String> CHECKS =
            List.of("-Werror=shift-count-overflow", "-fsanitize=null", "-fno-sanitize-recover=null");

    private static final List<String> EXPORTS = List.of(
            "--export=pt_steps",
            "--export=pt_line",
            "--export=pt_ran",
            "--export=__data_end",
            "--export=__global_base");

    private static final Pattern UNDEFINED = Pattern.compile("undefined symbol: (\\w+)");
    private static final Pattern MISMATCH = Pattern.compile("function signature mismatch: (\\w+)");

    /** The import that coverage probes call. */
    private static final String CALLED = "pt_called";

    private final Clang clang;
    private final Shim shim;
    private final Path directory;
    private final SourceCoverage coverage;
    private final Map<Path, CFile> files = new HashMap<>();
    private final List<Path> order = new ArrayList<>();
    private final Map<List<String>, WasmModule> modules = new ConcurrentHashMap<>();
    private final ThreadLocal<@Nullable BitSet> traced = new ThreadLocal<>();

    /** The headers from the tree and from the user. */
    private final List<CFile> headers = new ArrayList<>();

    /** The text that was last compiled of each file: all of it, or its entry points. */
    private final Map<Path, String> compiledTexts = new HashMap<>();

    /** The error from compiling a whole file, if only some of its functions were kept. */
    private @Nullable SourceException whole;

    private boolean triesLocks;

    /** Shared by all model configurations. */
    private LineProbes lines = new LineProbes();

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
        Files.createDirectories(directory.resolve("pt"));
        Map<Path, String> headerNames = new LinkedHashMap<>();
        for (Path file : sourceFiles) {
            triesLocks |= CFile.textOf(file).contains("_trylock");
            if (file.toString().endsWith(".h")) {
                headerNames.put(file, file.toString());
            } else {
                order.add(file);
                files.put(file, new CFile(CFile.textOf(file)));
            }
        }
        String shimDirectory = shim.name().toLowerCase(Locale.ROOT);
        for (String name : shim.sources()) {
            unpack(shimDirectory, name, directory);
        }
        unpack(shimDirectory, "kernel.h", directory);
        unpack("common", "locks.h", directory);
        for (String header : shim.headers()) {
            Path from = trees.stream()
                    .map(tree -> tree.resolve(header))
                    .filter(Files::isReadable)
                    .findFirst()
                    .orElseThrow(() -> new SourceException(sourceFiles.get(0) + ": needs " + header
                            + " from its kernel tree; name the tree with --tree"));
            headerNames.put(from, header);
        }
        List<Path> compiled = new ArrayList<>(order);
        compiled.addAll(headerNames.keySet());
        coverage.addAll(compiled);
        for (Map.Entry<Path, String> header : headerNames.entrySet()) {
            take(header.getKey(), header.getValue(), directory, coverage);
            headers.add(new CFile(CFile.textOf(header.getKey())));
        }
        for (Path include : includes) {
            triesLocks |= CFile.textOf(include).contains("_trylock");
            coverage.builtWith("the names from " + include.getFileName() + " are yours, not the kernel's");
        }
        headers.addAll(include(includes, headers, directory));
    }

    /**
     * Lets the stub header include the user's headers: before those of the tree if they need one of its names, and else
     * after them, so that it can use theirs.
     */
    private static List<CFile> include(List<Path> includes, List<CFile> ofTree, Path directory) throws IOException {
        Set<String> needed = new HashSet<>();
        ofTree.forEach(header -> needed.addAll(header.words()));
        ofTree.forEach(header -> needed.removeAll(header.declaredNames()));
        StringBuilder early = new StringBuilder();
        StringBuilder late = new StringBuilder();
        List<CFile> parsed = new ArrayList<>();
        for (Path include : includes) {
            CFile header = new CFile(CFile.textOf(include));
            StringBuilder place = Collections.disjoint(needed, header.definedNames()) ? late : early;
            // Each object file gets a copy of what the header defines, and the linker must keep only one.
            header.globalNames()
                    .forEach(name -> place.append("#pragma weak ").append(name).append('\n'));
            place.append("#include \"").append(include.toAbsolutePath()).append("\"\n");
            parsed.add(header);
        }
        Files.writeString(directory.resolve("pt/user-early.h"), early);
        Files.writeString(directory.resolve("pt/user-late.h"), late);
        return parsed;
    }

    private static void unpack(String from, String name, Path directory) throws IOException {
        try (InputStream in = SourceCompiler.class.getResourceAsStream("/" + from + "/" + name)) {
            Files.write(directory.resolve("pt").resolve(name), in == null ? new byte[0] : in.readAllBytes());
        }
    }

    /** Copies a header to its place on the include path. */
    private static void take(Path header, String name, Path directory, SourceCoverage coverage) throws IOException {
        Path to = directory.resolve(name.replaceFirst("^.*include/|^.*/", ""));
        Files.createDirectories(to.resolveSibling("."));
        Files.writeString(to, coverage.instrument(header, CFile.textOf(header)));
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
        files.values().forEach(file -> functions.putAll(file.functions()));
        return functions;
    }

    /**
     * The module for these defines, compiled on demand. {@link #make} must already have succeeded with similar ones.
     */
    WasmModule code(List<String> defines) {
        return modules.computeIfAbsent(defines, key -> {
            try {
                return compileModule(key);
            } catch (SourceException | IOException e) {
                throw new IllegalStateException("the source compiled before, but not with " + key + ": " + e, e);
            }
        });
    }

    /** Instantiates the module. It records executed lines if {@link #trace} is active on this thread. */
    WasmInstance sandbox(
            List<String> defines,
            int pages,
            Map<String, WasmInstance.ImportHandler> answers,
            Function<MemoryLimits, Memory> memory) {
        WasmInstance[] self = new WasmInstance[1];
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>(answers);
        handlers.put(CALLED, arguments -> {
            if (self[0].isInspecting()) {
                return 0;
            }
            coverage.hit((int) arguments[0]);
            return 1;
        });
        WasmInstance sandbox = new WasmInstance(code(defines), pages, handlers, memory);
        self[0] = sandbox;
        sandbox.trace(traced.get());
        return sandbox;
    }

    /** Makes this thread's new sandboxes record executed lines; null turns that off. */
    void trace(@Nullable BitSet to) {
        if (to == null) {
            traced.remove();
        } else {
            traced.set(to);
        }
    }

    /** The location and source text for a line probe number. */
    String line(int number) {
        String place = lines.place(number);
        int colon = place.lastIndexOf(':');
        return order.stream()
                .filter(file -> place.startsWith(file.getFileName() + ":"))
                .findFirst()
                .map(file -> place + "  " + part(file).line(Integer.parseInt(place.substring(colon + 1))))
                .orElse(place);
    }

    /**
     * Compiles and links for one model configuration.
     *
     * @param defines such as {@code -DMTE_PAGE_TAG_STORAGE=128}
     */
    void make(List<String> defines) throws SourceException, IOException {
        modules.put(defines, compileModule(defines));
    }

    private synchronized WasmModule compileModule(List<String> defines) throws SourceException, IOException {
        List<String> options = new ArrayList<>(OPTIONS);
        options.addAll(shim.options());
        options.addAll(defines);
        options.add("-I" + directory);
        lines = new LineProbes();
        List<Path> objects = new ArrayList<>();
        SourceException limit = null;
        for (Path file : order) {
            Path object = directory.resolve(objects.size() + ".o");
            try {
                compile(file, options, object);
            } catch (SourceException e) {
                if (!e.isLimit()) {
                    throw e;
                }
                limit = e;
            }
            objects.add(object);
        }
        if (limit != null) {
            throw refusal(limit, options);
        }
        Files.writeString(directory.resolve("pt/lines.c"), lines.counter(coverage.size()));
        options.addAll(Shim.defines(functions()));
        List<String> own = new ArrayList<>(shim.sources());
        own.add("lines.c");
        for (String name : own) {
            Path object = directory.resolve(name + ".o");
            clang.compile(directory.resolve("pt").resolve(name), options, null, object);
            objects.add(object);
        }
        return link(objects);
    }

    private WasmModule link(List<Path> objects) throws SourceException, IOException {
        Path module = directory.resolve("code.wasm");
        List<String> options = new ArrayList<>(EXPORTS);
        // The linker would drop a function that nothing can call, and not say what that function lacks.
        for (String name : EntryPoints.unknownSignatures(functions()).keySet()) {
            options.add("--export-if-defined=" + name);
        }
        MissingNames missing = unknownSignatures();
        try {
            clang.link(objects, options, module);
        } catch (SourceException failure) {
            addLinkerErrors(failure, missing);
            if (missing.isEmpty()) {
                throw failure;
            }
            linkToFindMore(objects, options, module, missing);
        }
        WasmModule code = new WasmModule(Files.readAllBytes(module), lines);
        addUnknownImports(code, missing);
        if (!missing.isEmpty()) {
            throw missing.refusal();
        }
        return code;
    }

    /**
     * The linker stops at a wrong signature, and then at undefined variables. The module that this leaves never runs.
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

    private MissingNames unknownSignatures() {
        MissingNames missing = new MissingNames();
        EntryPoints.unknownSignatures(functions()).forEach((name, line) -> missing.addOther(where(name) + line));
        return missing;
    }

    private void addLinkerErrors(SourceException failure, MissingNames missing) {
        for (String line : failure.lines()) {
            Matcher undefined = UNDEFINED.matcher(line);
            Matcher mismatch = MISMATCH.matcher(line);
            if (undefined.find()) {
                String name = String.valueOf(undefined.group(1));
                missing.add(name, where(name), "uses");
            } else if (mismatch.find()) {
                String name = String.valueOf(mismatch.group(1));
                if (!EntryPoints.unknownSignatures(functions()).containsKey(name)) {
                    missing.addOther(where(name) + name + " has one signature here, and another in pagetwin's stubs "
                            + "or in a call. If only its prototype is missing, pass that with --include FILE");
                }
            }
        }
    }

    /** Names all that the files lack. Nothing can be linked, so the declarations tell what the linker would miss. */
    private SourceException refusal(SourceException first, List<String> options) throws IOException {
        List<CFile> allFiles = new ArrayList<>(files.values());
        allFiles.addAll(headers);
        Set<String> defined = new HashSet<>();
        for (String name : shim.sources()) {
            defined.addAll(new CFile(CFile.textOf(directory.resolve("pt").resolve(name))).definedNames());
        }
        defined.addAll(new CFile(stubs()).words());
        Set<String> declared = new HashSet<>();
        for (CFile file : allFiles) {
            defined.addAll(file.definedNames());
            declared.addAll(file.declaredNames());
        }
        MissingNames missing = unknownSignatures();
        for (Path file : order) {
            String text = compiledTexts.getOrDefault(file, "");
            Path probed = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, text));
            List<String> arguments = argumentsFor(file, options);
            List<String> diagnostics = clang.diagnose(probed, arguments, directory);
            Set<String> types = missing.addTypes(diagnostics, text);
            if (!types.isEmpty()) {
                // clang skips a declaration of an unknown type. That hides the names in its initialiser, and makes
                // its variable look undeclared.
                types.forEach(type -> arguments.add("-D" + type + "=int"));
                diagnostics = clang.diagnose(probed, arguments, directory);
            }
            missing.addDiagnostics(diagnostics, file.toString(), defined);
            for (String word : new CFile(text).wordsOfCode()) {
                if (declared.contains(word) && !defined.contains(word)) {
                    missing.add(word, where(word), "uses");
                }
            }
        }
        return missing.isEmpty() ? first : missing.refusal();
    }

    private String stubs() throws IOException {
        return CFile.textOf(directory.resolve("pt/kernel.h")) + CFile.textOf(directory.resolve("pt/locks.h"));
    }

    private static List<String> argumentsFor(Path file, List<String> options) {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECKS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        return arguments;
    }

    private void compile(Path file, List<String> options, Path object) throws SourceException, IOException {
        List<String> arguments = argumentsFor(file, options);
        String source = CFile.textOf(file);
        while (forward(file, options)) {
            // A header may include further missing headers.
        }
        if (modules.isEmpty() && !coverage.definitions().isEmpty()) {
            coverage.definitions().preprocessed(clang.preprocess(file, arguments, directory));
        }
        try {
            compileAll(file, source, arguments, object);
        } catch (SourceException failure) {
            SourceException e = StubLimits.classify(failure, file.toString(), source, stubs());
            Set<String> called = calledFromOutside(file);
            if (called.isEmpty()) {
                throw e;
            }
            whole = e;
            try {
                compileAll(file, part(file).only(called), arguments, object);
            } catch (SourceException part) {
                throw e.isLimit() ? StubLimits.classify(part, file.toString(), source, stubs()) : e;
            }
            coverage.builtWith(file.getFileName() + " does not compile as a whole, so only its hooks were built");
        }
    }

    /** The functions of a file that the export wrappers, the headers or the other files may call. */
    private Set<String> calledFromOutside(Path file) {
        Set<String> outside = new HashSet<>(shim.roles());
        headers.forEach(header -> outside.addAll(header.wordsOfCode()));
        order.stream()
                .filter(other -> !other.equals(file))
                .forEach(other -> outside.addAll(part(other).wordsOfCode()));
        Map<String, String> allFunctions = functions();
        Set<String> called = new HashSet<>(part(file).functions().keySet());
        called.removeIf(name -> !outside.contains(name) && !EntryPoints.isCalled(name, allFunctions));
        return called;
    }

    private void compileAll(Path file, String source, List<String> options, Path object)
            throws SourceException, IOException {
        compiledTexts.put(file, source);
        Path probed = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, source));
        if (shim != Shim.ADI) {
            clang.compile(probed, file, options, lines, object);
            return;
        }
        Path text = directory.resolve("text.ll");
        clang.translate(probed, options, text);
        Files.writeString(text, AsmCalls.of(CFile.textOf(text)));
        clang.compile(
                text, file, List.of("--target=wasm32", "-O2", "-mbulk-memory", "-Wno-override-module"), lines, object);
    }

    private CFile part(Path file) {
        CFile part = files.get(file);
        if (part == null) {
            throw new IllegalArgumentException(file + " is not one of the files");
        }
        return part;
    }

    /** Redirects each missing header to the stub header. Returns whether any was missing. */
    private boolean forward(Path file, List<String> options) throws SourceException, IOException {
        boolean addedHeader = false;
        for (String header : clang.missing(file, options, directory)) {
            Path forward = directory.resolve(header).normalize();
            if (forward.startsWith(directory) && !Files.exists(forward)) {
                Files.createDirectories(forward.resolveSibling("."));
                Files.writeString(forward, "#include <pt/kernel.h>\n");
                addedHeader = true;
            }
        }
        return addedHeader;
    }

    private void addUnknownImports(WasmModule code, MissingNames missing) throws SourceException {
        for (String name : code.calls()) {
            if (!shim.known().contains(name) && !name.equals(CALLED)) {
                SourceException left = whole;
                if (left != null && functions().containsKey(name)) {
                    throw left;
                }
                String hook = EntryPoints.FALLBACKS.get(name);
                if (hook != null && where(name).isEmpty()) {
                    throw new SourceException(order.get(0) + ": a tag store must define " + hook + " or " + name);
                }
                if (name.startsWith(AsmCalls.PREFIX)) {
                    missing.addOther(order.get(0) + ": has assembly that is not modelled: "
                            + name.substring(AsmCalls.PREFIX.length()));
                } else {
                    missing.add(name, where(name), "calls");
                }
            }
        }
    }

    /** The first line with a name, such as {@code mteswap.c:57: }; empty if only a header has it. */
    private String where(String name) {
        return order.stream()
                .filter(file -> part(file).lineOf(name) > 0)
                .findFirst()
                .map(file -> file + ":" + part(file).lineOf(name) + ": ")
                .orElse("");
    }
}
