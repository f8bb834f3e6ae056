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
 * Compiles the user's C files of one {@link Shim} to WebAssembly, and creates sandboxes for them. The machine's sizes
 * are compiler defines, so each list of defines has its own cached module. Writes nothing to the kernel tree.
 */
final class SourceCompiler {
    private final SourceCoverage coverage;
    private final UserSources sources;
    private final ModuleBuilder builder;

    private final Map<List<String>, WasmModule> modules = new ConcurrentHashMap<>();

    private final ScopedValue<BitSet> lineTrace = ScopedValue.newInstance();

    /**
     * {@code directory} is private, and outlives this compiler. {@code trees} are searched in order for the shim's
     * headers.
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

    /** Shows errors in the user's files before any test runs. */
    void compileFirstModule(List<String> defines) throws SourceException, IOException {
        modules.put(defines, compileModule(defines));
    }

    /** Compiles on demand. {@link #compileFirstModule} must have succeeded, so no error is expected. */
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

    /** {@code wasmPages} is the size of its memory, in pages of 64 KB. */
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

    /** The sandboxes that {@code action} creates on this thread record the lines that they run. */
    void traceLinesInto(BitSet executedLines, Runnable action) {
        ScopedValue.where(lineTrace, executedLines).run(action);
    }

    String describeLine(int number) {
        return sources.withSourceText(builder.locationOfLineProbe(number));
    }

    SourceCoverage coverage() {
        return coverage;
    }

    boolean triesLocks() {
        return sources.hasTrylock();
    }

    /** Maps the names of the functions in the C files, but not in headers, to their signatures. */
    Map<String, String> functionSignatures() {
        return sources.functionSignatures();
    }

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
            // A call that only inspects the state does not count for coverage.
            if (sandbox != null && sandbox.isInspecting()) {
                return NOT_RECORDED;
            }
            coverage.recordHit(block);
            return RECORDED;
        }
    }
}
