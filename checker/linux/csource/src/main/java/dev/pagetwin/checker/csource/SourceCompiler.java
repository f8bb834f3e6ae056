package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.csource.wasm.Clang;
import dev.pagetwin.checker.csource.wasm.SourceException;
import dev.pagetwin.checker.csource.wasm.WasmInstance;
import dev.pagetwin.checker.csource.wasm.WasmModule;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import run.endive.runtime.Memory;
import run.endive.wasm.types.MemoryLimits;

/**
 * Compiles the user's kernel C files to WebAssembly, and creates sandboxes that run them. One compiler handles one kind
 * of file, such as arm64's tag code. A {@link Shim} supplies the stub headers for that kind.
 *
 * <p>The sizes of the simulated machine, such as its page size, reach the C code as compiler defines. So each list of
 * defines needs a WebAssembly module of its own. {@link ModuleBuilder} builds these modules, and this class caches
 * them. Nothing is written to the kernel tree.
 *
 * <p>The compiled code reports what it runs, in two ways. It reports basic blocks to {@link SourceCoverage}, which
 * finds untested code. On request it also reports single lines, which help to explain a failure: see {@link
 * #traceLinesInto}.
 */
final class SourceCompiler {
    private final SourceCoverage coverage;
    private final UserSources sources;
    private final ModuleBuilder builder;

    /** The compiled module for each list of defines. */
    private final Map<List<String>, WasmModule> modules = new ConcurrentHashMap<>();

    /** The set in which this thread's new sandboxes record the lines that they run. See {@link #traceLinesInto}. */
    private final ScopedValue<BitSet> lineTrace = ScopedValue.newInstance();

    /**
     * Prepares to compile.
     *
     * @param directory a private build directory that outlives this compiler
     * @param sourceFiles the kernel files and any new headers
     * @param includes extra headers from the user, which define names that the stub headers lack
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
        this.coverage = coverage;
        this.sources = new UserSources(shim, directory, sourceFiles, includes, trees, coverage);
        this.builder = new ModuleBuilder(clang, shim, directory, sources, coverage);
    }

    /**
     * Compiles and caches a first module, so that errors in the user's files show before any test runs.
     *
     * @param defines such as {@code -DMTE_PAGE_TAG_STORAGE=128}
     */
    void compileFirstModule(List<String> defines) throws SourceException, IOException {
        modules.put(defines, compileModule(defines));
    }

    /**
     * The module for these defines, compiled on demand. {@link #compileFirstModule} must already have succeeded once,
     * so no error is expected.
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

    private synchronized WasmModule compileModule(List<String> defines) throws SourceException, IOException {
        return builder.build(defines, /* isFirstBuild= */ modules.isEmpty());
    }

    /**
     * Creates a sandbox that runs the module for these defines. The sandbox records the lines that it executes if
     * {@link #traceLinesInto} is active on this thread.
     *
     * @param wasmPages the size of its memory, in WebAssembly's pages of 64 KB
     * @param importHandlers the Java implementations of the functions that the C code imports, by name
     */
    WasmInstance newSandbox(
            List<String> defines,
            int wasmPages,
            Map<String, WasmInstance.ImportHandler> importHandlers,
            Function<MemoryLimits, Memory> memoryFactory) {
        BlockRecorder blockRecorder = new BlockRecorder(coverage);
        Map<String, WasmInstance.ImportHandler> handlers = new HashMap<>(importHandlers);
        handlers.put(ModuleLinker.COVERAGE_IMPORT, arguments -> blockRecorder.onBlockRun((int) arguments[0]));
        WasmInstance sandbox = new WasmInstance(module(defines), wasmPages, handlers, memoryFactory);
        blockRecorder.attachTo(sandbox);
        sandbox.traceLinesInto(lineTrace.isBound() ? lineTrace.get() : null);
        return sandbox;
    }

    /** Runs {@code action}. The sandboxes that it creates on this thread record the lines that they run. */
    void traceLinesInto(BitSet executedLines, Runnable action) {
        ScopedValue.where(lineTrace, executedLines).run(action);
    }

    /** The location and source text of the line that has bit {@code number} in the set of {@link #traceLinesInto}. */
    String describeLine(int number) {
        return sources.withSourceText(builder.locationOfLineProbe(number));
    }

    SourceCoverage coverage() {
        return coverage;
    }

    /** Whether the C code uses a trylock: a call that fails if the lock is held, and does not wait. */
    boolean triesLocks() {
        return sources.hasTrylock();
    }

    /** Maps the names of the functions in the C files, but not in headers, to their signatures. */
    Map<String, String> functionSignatures() {
        return sources.functionSignatures();
    }

    /** Passes the basic blocks that one sandbox runs to {@link SourceCoverage}. */
    private static final class BlockRecorder {
        /** Tells the C code that it need not report this block again. */
        private static final long RECORDED = 1;

        /** Tells the C code to report this block again the next time that it runs. */
        private static final long NOT_RECORDED = 0;

        private final SourceCoverage coverage;
        private @MonotonicNonNull WasmInstance sandbox;

        BlockRecorder(SourceCoverage coverage) {
            this.coverage = coverage;
        }

        void attachTo(WasmInstance newSandbox) {
            sandbox = newSandbox;
        }

        long onBlockRun(int block) {
            // Sometimes the checker calls the C code only to inspect its state. Such calls do not count for coverage.
            if (sandbox != null && sandbox.isInspecting()) {
                return NOT_RECORDED;
            }
            coverage.recordHit(block);
            return RECORDED;
        }
    }
}
