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
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.Memory;
import run.endive.wasm.types.MemoryLimits;

/**
 * Compiles kernel files with one {@link Shim} to WebAssembly, without writing to the kernel tree.
 *
 * <p>If a whole file does not compile, only its entry points and their dependencies are kept. {@code kernel/mte.c}
 * needs this, because it also handles system registers and ptrace.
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

    /** arm64's functions that are called where a tag store lacks a hook of core mm, and that hook. */
    private static final Map<String, String> HOOKS = Map.of(
            "mte_save_tags", "arch_prepare_to_swap",
            "mte_restore_tags", "arch_swap_restore",
            "mte_invalidate_tags", "arch_swap_invalidate_page",
            "mte_invalidate_tags_area", "arch_swap_invalidate_area");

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

    /** The error from compiling the whole file, if only some of its functions were kept. */
    private @Nullable SourceException whole;

    private boolean triesLocks;

    /** Shared by all model configurations. */
    private LineProbes lines = new LineProbes();

    /**
     * Prepares to compile.
     *
     * @param directory a private build directory that outlives this compiler
     * @param sourceFiles the kernel files and any new headers
     * @param trees the kernel trees to search, in order, for headers that the shim needs
     */
    SourceCompiler(
            Clang clang, Shim shim, Path directory, List<Path> sourceFiles, List<Path> trees, SourceCoverage coverage)
            throws IOException, SourceException {
        this.clang = clang;
        this.shim = shim;
        this.directory = directory;
        this.coverage = coverage;
        Files.createDirectories(directory.resolve("pt"));
        for (Path file : sourceFiles) {
            triesLocks |= Files.readString(file).contains("_trylock");
            if (file.toString().endsWith(".h")) {
                take(file, file.toString(), directory, coverage);
            } else {
                order.add(file);
                coverage.add(file);
                files.put(file, new CFile(Files.readString(file)));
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
            take(from, header, directory, coverage);
        }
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
        coverage.add(header);
        Files.writeString(to, coverage.instrument(header, Files.readString(header)));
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
        for (Path file : order) {
            Path object = directory.resolve(objects.size() + ".o");
            compile(file, options, object);
            objects.add(object);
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
        Path module = directory.resolve("code.wasm");
        clang.link(objects, EXPORTS, module);
        WasmModule code = new WasmModule(Files.readAllBytes(module), lines);
        checkCalls(code);
        return code;
    }

    private void compile(Path file, List<String> options, Path object) throws SourceException, IOException {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(CHECKS);
        arguments.add("-iquote" + file.toAbsolutePath().getParent());
        String source = Files.readString(file);
        while (forward(file, options)) {
            // A header may include further missing headers.
        }
        try {
            compileAll(file, source, arguments, object);
        } catch (SourceException failure) {
            String stubs = Files.readString(directory.resolve("pt/kernel.h"))
                    + Files.readString(directory.resolve("pt/locks.h"));
            SourceException e = StubLimits.classify(failure, file.toString(), source, stubs);
            CFile text = part(file);
            Set<String> called = new HashSet<>(shim.roles());
            called.retainAll(text.functions().keySet());
            if (called.isEmpty()) {
                throw e;
            }
            whole = e;
            try {
                compileAll(file, text.only(called), arguments, object);
            } catch (SourceException part) {
                throw e.isLimit() ? StubLimits.classify(part, file.toString(), source, stubs) : e;
            }
        }
    }

    private void compileAll(Path file, String source, List<String> options, Path object)
            throws SourceException, IOException {
        Path probed = Files.writeString(directory.resolve("probed.c"), coverage.instrument(file, source));
        if (shim != Shim.ADI) {
            clang.compile(probed, file, options, lines, object);
            return;
        }
        Path text = directory.resolve("text.ll");
        clang.translate(probed, options, text);
        Files.writeString(text, AsmCalls.of(Files.readString(text)));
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

    private void checkCalls(WasmModule code) throws SourceException {
        List<String> missing = new ArrayList<>();
        for (String name : code.calls()) {
            if (!shim.known().contains(name) && !name.equals(CALLED)) {
                SourceException left = whole;
                if (left != null && functions().containsKey(name)) {
                    throw left;
                }
                String where = order.stream()
                        .filter(file -> part(file).lineOf(name) > 0)
                        .findFirst()
                        .map(file -> file + ":" + part(file).lineOf(name) + ": ")
                        .orElse("");
                String hook = HOOKS.get(name);
                if (hook != null && where.isEmpty()) {
                    throw new SourceException(order.get(0) + ": a tag store must define " + hook + " or " + name);
                }
                missing.add(where + "calls " + name + ", which neither pagetwin's stubs nor the given files define");
            }
        }
        if (!missing.isEmpty()) {
            throw StubLimits.limit(missing);
        }
    }
}
