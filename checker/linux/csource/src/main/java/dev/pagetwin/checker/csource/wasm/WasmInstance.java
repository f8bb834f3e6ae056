package dev.pagetwin.checker.csource.wasm;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import run.endive.runtime.ExportFunction;
import run.endive.runtime.GlobalInstance;
import run.endive.runtime.HostFunction;
import run.endive.runtime.ImportFunction;
import run.endive.runtime.ImportValues;
import run.endive.runtime.Instance;
import run.endive.runtime.Memory;
import run.endive.wasm.WasmEngineException;
import run.endive.wasm.types.MemoryLimits;

/**
 * A sandbox: one instance of a {@link WasmModule}, whose C code can access only its own memory and its imports. With
 * {@link LineProbes}, a {@link Trap} names the source line, and a call has a limit of steps. Not thread-safe.
 */
public final class WasmInstance {
    @FunctionalInterface
    public interface ImportHandler {
        /**
         * Cast a 32-bit argument to {@code int}: Endive's compiled code sign-extends it, but its interpreter may not,
         * so the two give different longs for an address above 2 GiB. The result is truncated to the C type; a
         * {@code _Bool} must be 0 or 1.
         */
        long handle(long[] arguments);
    }

    @FunctionalInterface
    public interface Export {
        /**
         * Returns 0 for a void function.
         *
         * @throws Trap if it crashes or exceeds the step limit
         */
        long call(long... arguments);
    }

    private static final long[] NO_RESULT = {};

    private final WasmModule module;
    private final Instance instance;
    /** The C stack pointer; null if the module does not export one. */
    private final @Nullable GlobalInstance stackPointer;

    private final @Nullable ProbeVariables probes;

    private @Nullable BitSet tracedLines;

    private boolean inspecting;

    /** {@code pages} is the fixed size of the memory, in 64 KiB. A call of an import without a handler traps. */
    public WasmInstance(
            WasmModule module, int pages, Map<String, ImportHandler> handlers, Function<MemoryLimits, Memory> memory) {
        this.module = module;
        List<ImportFunction> hostFunctions = new ArrayList<>();
        for (WasmModule.Import imported : module.imports()) {
            hostFunctions.add(hostFunction(imported, handlers.get(imported.name())));
        }
        this.instance = Instance.builder(module.parsedBinary())
                .withImportValues(
                        ImportValues.builder().withFunctions(hostFunctions).build())
                .withMemoryLimits(new MemoryLimits(pages, pages))
                .withMemoryFactory(memory)
                .withMachineFactory(module.machine())
                .build();
        this.stackPointer =
                module.hasExport("__stack_pointer") ? instance.exports().global("__stack_pointer") : null;
        LineProbes lineProbes = module.lineProbes();
        this.probes = lineProbes == null ? null : new ProbeVariables(instance, lineProbes);
    }

    private static HostFunction hostFunction(WasmModule.Import imported, @Nullable ImportHandler handler) {
        boolean returnsValue = !imported.type().returns().isEmpty();
        return new HostFunction(imported.module(), imported.name(), imported.type(), (_, arguments) -> {
            if (handler == null) {
                throw new Trap("a call of " + imported.name() + ", which is undefined");
            }
            long value = handler.handle(arguments);
            return returnsValue ? new long[] {value} : NO_RESULT;
        });
    }

    public Memory memory() {
        return instance.memory();
    }

    public int addressOf(String name) {
        return (int) instance.exports().global(name).getValue();
    }

    /** The end address of the C globals, excluding the variables of the line probes. */
    public int variablesEnd() {
        int end = addressOf("__data_end");
        // The probes' variables come after the user's.
        return probes == null ? end : Math.min(end, probes.lowestAddress());
    }

    /** Calls may nest: an import or a forwarded access may call C again. */
    public Export export(String name) {
        ExportFunction function = instance.export(name);
        return arguments -> call(function, arguments);
    }

    /** Calls may nest, so the outer stack pointer and remaining steps are restored, even after an exception. */
    private long call(ExportFunction function, long[] arguments) {
        long outerStack = stackPointer == null ? 0 : stackPointer.getValue();
        int outerSteps = probes == null ? 0 : probes.remainingSteps();
        if (probes != null) {
            probes.setRemainingSteps(LineProbes.STEP_LIMIT);
        }
        try {
            long[] result = function.apply(arguments);
            return result == null || result.length == 0 ? 0 : result[0];
        } catch (WasmEngineException | Trap | Unsupported failure) {
            throw withLocation(failure);
        } finally {
            restoreOuterCall(outerStack, outerSteps);
            collectTracedLines();
        }
    }

    private void restoreOuterCall(long outerStack, int outerSteps) {
        if (stackPointer != null) {
            stackPointer.setValue(outerStack);
        }
        if (probes != null) {
            probes.setRemainingSteps(outerSteps);
        }
    }

    private void collectTracedLines() {
        if (probes != null && tracedLines != null) {
            probes.moveExecutedLinesTo(tracedLines);
        }
    }

    private RuntimeException withLocation(RuntimeException failure) {
        if (failure instanceof Unsupported) {
            // The C code has used a kernel feature that pagetwin does not model.
            return new Unsupported(List.of(
                    describe(failure),
                    "INCONCLUSIVE: this is a limit of pagetwin's stubs, and may be valid in the kernel"));
        }
        return isLocatedByNestedCall(failure) ? failure : new Trap(describe(failure), failure);
    }

    /** Whether {@link #withLocation} has already wrapped the original failure, in a nested call into C. */
    private static boolean isLocatedByNestedCall(RuntimeException failure) {
        Throwable cause = failure.getCause();
        return failure instanceof Trap && (cause instanceof Trap || cause instanceof WasmEngineException);
    }

    /** The source line, the reason and the C call stack: {@code a.c:7: double kfree, in callee < caller}. */
    private String describe(RuntimeException failure) {
        boolean ranOutOfSteps = probes != null && probes.remainingSteps() == 0;
        // Drop the engine's details after "out of bounds memory access:".
        String reason = ranOutOfSteps
                ? "did not return after " + LineProbes.STEP_LIMIT + " lines"
                : String.valueOf(failure.getMessage()).replaceFirst("^(out of bounds memory access):.*", "$1");
        String location = probes == null ? "" : probes.currentLocation();
        List<String> functions = module.callStackOf(failure);
        return (location.isEmpty() ? "" : location + ": ")
                + reason
                + (functions.isEmpty() ? "" : ", in " + String.join(" < ", functions));
    }

    /** Null turns tracing off. Returns the previous set. */
    public @Nullable BitSet traceLinesInto(@Nullable BitSet executedLines) {
        BitSet previous = tracedLines;
        tracedLines = executedLines;
        if (executedLines != null && probes != null) {
            probes.forgetExecutedLines();
        }
        return previous;
    }

    /** Runs calls that only read the C state, and so are not traced and do not count for coverage. */
    public void inspect(Runnable calls) {
        BitSet previous = traceLinesInto(null);
        inspecting = true;
        try {
            calls.run();
        } finally {
            inspecting = false;
            traceLinesInto(previous);
        }
    }

    public boolean isInspecting() {
        return inspecting;
    }

    /** Reads and writes the C variables of the {@link LineProbes} in one {@link WasmInstance}. */
    private static final class ProbeVariables {
        private final Instance instance;
        private final LineProbes probes;
        private final int stepsAddress;
        private final int lineAddress;

        ProbeVariables(Instance instance, LineProbes probes) {
            this.instance = instance;
            this.probes = probes;
            this.stepsAddress = addressOf(instance, "pt_steps");
            this.lineAddress = addressOf(instance, "pt_line");
        }

        private static int addressOf(Instance instance, String name) {
            return (int) instance.exports().global(name).getValue();
        }

        int lowestAddress() {
            return Math.min(stepsAddress, Math.min(lineAddress, addressOf(instance, "pt_ran")));
        }

        int remainingSteps() {
            return instance.memory().readInt(stepsAddress);
        }

        void setRemainingSteps(int steps) {
            instance.memory().writeI32(stepsAddress, steps);
        }

        String currentLocation() {
            return probes.locationOf(instance.memory().readInt(lineAddress));
        }

        void moveExecutedLinesTo(BitSet executedLines) {
            byte[] lineFlags = instance.memory().readBytes(addressOf(instance, "pt_ran"), probes.size());
            // Lines are numbered from 1.
            for (int i = 1; i < lineFlags.length; i++) {
                if (lineFlags[i] != 0) {
                    executedLines.set(i);
                }
            }
            forgetExecutedLines();
        }

        void forgetExecutedLines() {
            int flagsAddress = addressOf(instance, "pt_ran");
            instance.memory().fill((byte) 0, flagsAddress, flagsAddress + probes.size());
        }
    }
}
